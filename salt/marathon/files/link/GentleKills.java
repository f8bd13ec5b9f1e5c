// managed by Salt - edit salt/marathon/files/link/GentleKills.java
package org.apache.mesos;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.mesos.Protos.TaskID;
import org.apache.mesos.Protos.TaskState;
import org.apache.mesos.Protos.TaskStatus;

/** Reports a task as TASK_KILLING before it gets its signal, so that the edges stop sending requests to it first. */
final class GentleKills {
  private static final int DRAIN_SECONDS = 3;

  private final Map<TaskID, TaskStatus> running = new HashMap<>();
  private final Set<TaskID> draining = new HashSet<>();

  /** Records an update, and returns it as the scheduler should see it. */
  synchronized TaskStatus seen(TaskStatus update) {
    if (update.getState() != TaskState.TASK_RUNNING) {
      running.remove(update.getTaskId());
      return update;
    }
    running.put(update.getTaskId(), update.toBuilder().clearData().clearUuid().clearReason().clearMessage().build());
    return draining.contains(update.getTaskId()) ? update.toBuilder().setState(TaskState.TASK_KILLING).build() : update;
  }

  /** Calls {@code kill} later, in another thread. A task that runs is given to {@code report} first. */
  void begin(TaskID task, Consumer<TaskStatus> report, Runnable kill) {
    TaskStatus last;
    synchronized (this) {
      if (!draining.add(task)) {
        return;
      }
      last = running.get(task);
    }
    CompletableFuture.delayedExecutor(last == null ? 0 : DRAIN_SECONDS, TimeUnit.SECONDS, Runnable::run).execute(() -> {
      synchronized (this) {
        draining.remove(task);
      }
      kill.run();
    });
    if (last != null) {
      report.accept(last.toBuilder().setState(TaskState.TASK_KILLING).build());
    }
  }
}
