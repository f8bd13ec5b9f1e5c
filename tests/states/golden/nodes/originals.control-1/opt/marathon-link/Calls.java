// managed by Salt - edit salt/marathon/files/link/Calls.java
package org.apache.mesos;

import com.google.protobuf.ByteString;
import java.util.Collection;
import java.util.List;
import org.apache.mesos.Protos.*;
import org.apache.mesos.scheduler.Protos.Call;
import org.apache.mesos.scheduler.Protos.OfferConstraints;

/** Translates the methods of a driver into calls of the HTTP API. */
abstract class Calls implements SchedulerDriver {
  private static final Filters DEFAULT = Filters.getDefaultInstance();

  abstract Status send(Call.Builder call);

  abstract Status status();

  static Call.Builder call(Call.Type type) {
    return Call.newBuilder().setType(type);
  }

  public Status acceptOffers(Collection<OfferID> offers, Collection<Offer.Operation> operations, Filters filters) {
    return send(call(Call.Type.ACCEPT)
        .setAccept(Call.Accept.newBuilder().addAllOfferIds(offers).addAllOperations(operations).setFilters(filters)));
  }

  public Status launchTasks(Collection<OfferID> offers, Collection<TaskInfo> tasks, Filters filters) {
    Offer.Operation.Builder launch = Offer.Operation.newBuilder().setType(Offer.Operation.Type.LAUNCH);
    launch.getLaunchBuilder().addAllTaskInfos(tasks);
    return acceptOffers(offers, List.of(launch.build()), filters);
  }

  public Status launchTasks(Collection<OfferID> offers, Collection<TaskInfo> tasks) {
    return launchTasks(offers, tasks, DEFAULT);
  }

  public Status launchTasks(OfferID offer, Collection<TaskInfo> tasks, Filters filters) {
    return launchTasks(List.of(offer), tasks, filters);
  }

  public Status launchTasks(OfferID offer, Collection<TaskInfo> tasks) {
    return launchTasks(offer, tasks, DEFAULT);
  }

  public Status declineOffer(OfferID offer, Filters filters) {
    return send(call(Call.Type.DECLINE).setDecline(Call.Decline.newBuilder().addOfferIds(offer).setFilters(filters)));
  }

  public Status declineOffer(OfferID offer) {
    return declineOffer(offer, DEFAULT);
  }

  public Status killTask(TaskID task) {
    return send(call(Call.Type.KILL).setKill(Call.Kill.newBuilder().setTaskId(task)));
  }

  public Status reviveOffers() {
    return send(call(Call.Type.REVIVE));
  }

  // For the driver, an empty list means no role. For the API, it means all.
  public Status reviveOffers(Collection<String> roles) {
    Call.Builder call = call(Call.Type.REVIVE).setRevive(Call.Revive.newBuilder().addAllRoles(roles));
    return roles.isEmpty() ? status() : send(call);
  }

  public Status suppressOffers() {
    return send(call(Call.Type.SUPPRESS));
  }

  public Status suppressOffers(Collection<String> roles) {
    Call.Builder call = call(Call.Type.SUPPRESS).setSuppress(Call.Suppress.newBuilder().addAllRoles(roles));
    return roles.isEmpty() ? status() : send(call);
  }

  public Status acknowledgeStatusUpdate(TaskStatus update) {
    if (!update.hasUuid() || !update.hasSlaveId()) {
      return status(); // the master has created it, and does not repeat it
    }
    return send(call(Call.Type.ACKNOWLEDGE).setAcknowledge(Call.Acknowledge.newBuilder()
        .setSlaveId(update.getSlaveId()).setTaskId(update.getTaskId()).setUuid(update.getUuid())));
  }

  public Status reconcileTasks(Collection<TaskStatus> known) {
    Call.Reconcile.Builder reconcile = Call.Reconcile.newBuilder();
    for (TaskStatus each : known) {
      Call.Reconcile.Task.Builder task = reconcile.addTasksBuilder().setTaskId(each.getTaskId());
      if (each.hasSlaveId()) {
        task.setSlaveId(each.getSlaveId());
      }
    }
    return send(call(Call.Type.RECONCILE).setReconcile(reconcile));
  }

  public Status updateFramework(FrameworkInfo framework, Collection<String> suppressed, OfferConstraints constraints) {
    return send(call(Call.Type.UPDATE_FRAMEWORK).setUpdateFramework(Call.UpdateFramework.newBuilder()
        .setFrameworkInfo(framework).addAllSuppressedRoles(suppressed).setOfferConstraints(constraints)));
  }

  public Status updateFramework(FrameworkInfo framework, Collection<String> suppressed) {
    return updateFramework(framework, suppressed, OfferConstraints.getDefaultInstance());
  }

  public Status requestResources(Collection<Request> requests) {
    return send(call(Call.Type.REQUEST).setRequest(Call.Request.newBuilder().addAllRequests(requests)));
  }

  public Status sendFrameworkMessage(ExecutorID executor, SlaveID agent, byte[] data) {
    return send(call(Call.Type.MESSAGE).setMessage(
        Call.Message.newBuilder().setExecutorId(executor).setSlaveId(agent).setData(ByteString.copyFrom(data))));
  }
}
