// managed by Salt - edit salt/marathon/files/link/MesosSchedulerDriver.java
package org.apache.mesos;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.apache.mesos.Protos.Credential;
import org.apache.mesos.Protos.FrameworkInfo;
import org.apache.mesos.Protos.Status;
import org.apache.mesos.Protos.TaskID;
import org.apache.mesos.scheduler.Protos.Call;
import org.apache.mesos.scheduler.Protos.Event;

/**
 * Replaces the class of Mesos that calls libmesos. As there, one thread calls the scheduler, and calls without a
 * connection are dropped.
 */
public class MesosSchedulerDriver extends Calls {
  private static final Logger LOG = Logger.getLogger(MesosSchedulerDriver.class.getName());
  private static final int RETRY_MILLISECONDS = 1000;

  private final Scheduler scheduler;
  private final LeadingMaster leader;
  private final boolean acknowledges;
  private final Credential login;
  private final CompletableFuture<Status> result = new CompletableFuture<>();
  private final GentleKills kills = new GentleKills();
  private FrameworkInfo framework;
  private Call.Builder update; // the last UPDATE_FRAMEWORK; a subscription resets what it has set
  private Subscription current;
  private boolean started;
  private boolean registered;

  public MesosSchedulerDriver(Scheduler scheduler, FrameworkInfo framework, String master, boolean acknowledges) {
    this(scheduler, framework, master, acknowledges, null);
  }

  public MesosSchedulerDriver(
      Scheduler scheduler, FrameworkInfo framework, String master, boolean acknowledges, Credential login) {
    this.scheduler = scheduler;
    this.framework = framework;
    this.leader = new LeadingMaster(master);
    this.acknowledges = acknowledges;
    this.login = login;
  }

  public synchronized Status start() {
    if (!started) {
      started = true;
      Thread thread = new Thread(this::work, "mesos-driver");
      thread.setDaemon(true);
      thread.start();
    }
    return status();
  }

  public Status join() {
    return status() == Status.DRIVER_RUNNING ? result.join() : status();
  }

  public Status run() {
    start();
    return join();
  }

  /** Without {@code failover}, Mesos removes the framework and stops its tasks. */
  public synchronized Status stop(boolean failover) {
    if (!failover && current != null && !result.isDone()) {
      try {
        current.post(call(Call.Type.TEARDOWN).setFrameworkId(framework.getId()).build());
      } catch (IOException | InterruptedException error) {
        LOG.severe("Cannot remove the framework: " + error);
        return abort();
      }
    }
    return finish(Status.DRIVER_STOPPED);
  }

  public Status stop() {
    return stop(false);
  }

  public Status abort() {
    return finish(Status.DRIVER_ABORTED);
  }

  @Override
  public synchronized Status killTask(TaskID task) {
    if (current == null || framework.getCapabilitiesList().stream()
        .noneMatch(each -> each.getType() == FrameworkInfo.Capability.Type.TASK_KILLING_STATE)) {
      return super.killTask(task);
    }
    current.between(() -> kills.begin(task, status -> scheduler.statusUpdate(this, status), () -> super.killTask(task)));
    return status();
  }

  @Override
  synchronized Status status() {
    return result.getNow(started ? Status.DRIVER_RUNNING : Status.DRIVER_NOT_STARTED);
  }

  @Override
  synchronized Status send(Call.Builder call) {
    if (call.hasUpdateFramework()) {
      update = call;
    }
    if (current != null && !result.isDone()) {
      if (call.hasUpdateFramework()) {
        framework = call.getUpdateFrameworkBuilder().getFrameworkInfoBuilder().setId(framework.getId()).build();
      }
      current.send(call.setFrameworkId(framework.getId()).build());
    } else if (call != update) {
      LOG.warning("Dropped " + call.getType() + ": no master is connected");
    }
    return status();
  }

  private synchronized Status finish(Status how) {
    result.complete(how);
    if (current != null) {
      current.end("the driver has stopped");
    }
    return status();
  }

  private void work() {
    try {
      while (!result.isDone()) {
        follow();
        if (disconnect()) {
          scheduler.disconnected(this);
        }
        Thread.sleep(RETRY_MILLISECONDS);
      }
      leader.close();
    } catch (Exception error) { // Scala also throws checked exceptions
      LOG.log(Level.SEVERE, "The driver has failed", error);
    } finally {
      abort();
    }
  }

  /** Subscribes, and delivers events until the connection or the driver ends. */
  private void follow() throws InterruptedException {
    try (Subscription next = new Subscription()) {
      next.open(leader.find(() -> next.end("the master no longer leads")), login, subscribe());
      for (Event event = next.next(); !result.isDone(); event = next.next()) {
        deliver(next, event);
      }
    } catch (Subscription.Rejected error) {
      fail(error.getMessage());
    } catch (IOException error) {
      LOG.warning("No connection to Mesos: " + error);
    }
  }

  private synchronized Call subscribe() {
    Call.Builder call = call(Call.Type.SUBSCRIBE).setSubscribe(Call.Subscribe.newBuilder().setFrameworkInfo(framework));
    return (framework.hasId() ? call.setFrameworkId(framework.getId()) : call).build();
  }

  private void connect(Subscription next, Event.Subscribed event) {
    synchronized (this) {
      framework = framework.toBuilder().setId(event.getFrameworkId()).build();
      current = next;
      if (update != null) {
        send(update);
      }
    }
    if (registered) {
      scheduler.reregistered(this, event.getMasterInfo());
    } else {
      registered = true;
      scheduler.registered(this, event.getFrameworkId(), event.getMasterInfo());
    }
  }

  /** Returns whether the scheduler still relies on the connection. */
  private synchronized boolean disconnect() {
    boolean wasConnected = current != null;
    current = null;
    return wasConnected && !result.isDone();
  }

  private void fail(String message) {
    scheduler.error(this, message);
    abort();
  }

  private void deliver(Subscription from, Event event) {
    switch (event.getType()) {
      case SUBSCRIBED:
        connect(from, event.getSubscribed());
        break;
      case OFFERS:
        scheduler.resourceOffers(this, event.getOffers().getOffersList());
        break;
      case RESCIND:
        scheduler.offerRescinded(this, event.getRescind().getOfferId());
        break;
      case UPDATE:
        scheduler.statusUpdate(this, kills.seen(event.getUpdate().getStatus()));
        if (acknowledges) {
          acknowledgeStatusUpdate(event.getUpdate().getStatus());
        }
        break;
      case MESSAGE:
        Event.Message message = event.getMessage();
        scheduler.frameworkMessage(this, message.getExecutorId(), message.getSlaveId(), message.getData().toByteArray());
        break;
      case FAILURE:
        Event.Failure failure = event.getFailure();
        if (failure.hasExecutorId()) {
          scheduler.executorLost(this, failure.getExecutorId(), failure.getSlaveId(), failure.getStatus());
        } else {
          scheduler.slaveLost(this, failure.getSlaveId());
        }
        break;
      case ERROR:
        fail(event.getError().getMessage());
        break;
      default: // heartbeats, and events for which a Scheduler has no method
    }
  }
}
