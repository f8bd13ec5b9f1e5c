import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Scanner;
import org.apache.mesos.*;
import org.apache.mesos.Protos.*;

/** Uses the driver as Marathon does. It prints each callback, and reads commands. Arguments: master, framework id. */
public class LinkedScheduler {
  private static volatile Offer offer;

  public static void main(String[] args) {
    Scanner input = new Scanner(System.in);
    Credential login = Credential.newBuilder().setPrincipal("marathon").setSecret(input.nextLine()).build();
    FrameworkInfo.Builder info = FrameworkInfo.newBuilder()
        .setName("linked").setUser("root").setPrincipal("marathon").setFailoverTimeout(600).addRoles("*");
    info.addCapabilitiesBuilder().setType(FrameworkInfo.Capability.Type.MULTI_ROLE);
    info.addCapabilitiesBuilder().setType(FrameworkInfo.Capability.Type.TASK_KILLING_STATE);
    if (args.length > 1) {
      info.getIdBuilder().setValue(args[1]);
    }
    Scheduler scheduler = (Scheduler) Proxy.newProxyInstance(
        Scheduler.class.getClassLoader(), new Class<?>[] {Scheduler.class}, (self, method, given) -> {
          System.out.println(method.getName() + " " + handle((SchedulerDriver) given[0], given[given.length > 1 ? 1 : 0]));
          return null;
        });
    MesosNativeLibrary.load();
    SchedulerDriver driver = new MesosSchedulerDriver(scheduler, info.build(), args[0], false, login);
    new Thread(() -> System.out.println("ended " + driver.run())).start();
    TaskID task = TaskID.newBuilder().setValue("task").build();
    while (input.hasNextLine()) {
      switch (input.nextLine()) {
        case "decline" -> driver.declineOffer(offer.getId(), Filters.newBuilder().setRefuseSeconds(3600).build());
        case "revive" -> driver.reviveOffers(List.of("*"));
        case "update" -> driver.updateFramework(info.addRoles("shop").build(), List.of("shop"));
        case "launch" -> driver.launchTasks(offer.getId(), List.of(TaskInfo.newBuilder()
            .setName("task").setTaskId(task).setSlaveId(offer.getSlaveId()).addAllResources(offer.getResourcesList())
            .setCommand(CommandInfo.newBuilder().setValue("sleep 600")).build()));
        case "reconcile" -> driver.reconcileTasks(
            List.of(TaskStatus.newBuilder().setTaskId(task).setState(TaskState.TASK_STAGING).build()));
        case "kill" -> driver.killTask(task);
        case "stop" -> driver.stop(true);
        default -> throw new IllegalArgumentException("unknown command");
      }
    }
  }

  private static Object handle(SchedulerDriver driver, Object subject) {
    if (subject instanceof List<?> offers) {
      offer = (Offer) offers.get(0);
    } else if (subject instanceof TaskStatus status) {
      driver.acknowledgeStatusUpdate(status);
      return status.getState();
    }
    return subject instanceof FrameworkID id ? id.getValue() : subject instanceof String ? subject : "";
  }
}
