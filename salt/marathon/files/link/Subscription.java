// managed by Salt - edit salt/marathon/files/link/Subscription.java
package org.apache.mesos;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.Base64;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.logging.Logger;
import org.apache.mesos.Protos.Credential;
import org.apache.mesos.scheduler.Protos.Call;
import org.apache.mesos.scheduler.Protos.Event;

/**
 * One connection to a master's /api/v1/scheduler: events arrive in order, and calls leave in order.
 *
 * <p>The unversioned messages have the same bytes as those of v1, except for the options of SUBSCRIBE.
 */
final class Subscription implements AutoCloseable {
  /** The master rejects the login or the framework, so another attempt cannot help. */
  static final class Rejected extends IOException {
    Rejected(String message) {
      super(message);
    }
  }

  private interface Loop {
    void once() throws IOException, InterruptedException;
  }

  private static final Logger LOG = Logger.getLogger(Subscription.class.getName());
  private static final String PROTOBUF = "application/x-protobuf";
  private static final String STREAM_ID = "Mesos-Stream-Id";
  private static final Duration ANSWER = Duration.ofSeconds(60);
  private static final int SILENCE_SECONDS = 75; // five heartbeats
  private static final HttpClient HTTP = HttpClient.newBuilder()
      .version(HttpClient.Version.HTTP_1_1)
      .proxy(HttpClient.Builder.NO_PROXY)
      .connectTimeout(Duration.ofSeconds(10))
      .build();

  private final BlockingQueue<Object> inbox = new LinkedBlockingQueue<>(); // events, actions, then why they end
  private final BlockingQueue<Call> outbox = new LinkedBlockingQueue<>();
  private final HttpRequest.Builder request =
      HttpRequest.newBuilder().timeout(ANSWER).headers("Content-Type", PROTOBUF, "Accept", PROTOBUF);
  private final Thread reader = thread("mesos-events", () -> inbox.add(read()));
  private final Thread writer = thread("mesos-calls", () -> post(outbox.take()));
  private InputStream stream;

  void open(String master, Credential login, Call subscribe) throws IOException, InterruptedException {
    request.uri(URI.create("http://" + master + "/api/v1/scheduler"));
    if (login != null) {
      byte[] pair = (login.getPrincipal() + ":" + login.getSecret()).getBytes(UTF_8);
      request.header("Authorization", "Basic " + Base64.getEncoder().encodeToString(pair));
    }
    HttpResponse<InputStream> answer = HTTP.send(with(subscribe), BodyHandlers.ofInputStream());
    stream = answer.body();
    int status = answer.statusCode();
    if (status == 401) {
      throw new Rejected("the master " + master + " rejects the login");
    }
    if (status != 200) {
      String text = "the master " + master + " answers " + status + ": " + new String(stream.readNBytes(500), UTF_8);
      throw status == 400 || status == 403 ? new Rejected(text) : new IOException(text);
    }
    request.header(STREAM_ID, answer.headers().firstValue(STREAM_ID).orElseThrow(() -> new IOException("no stream id")));
    reader.start();
    writer.start();
  }

  /** Waits for the next event. Throws IOException when the subscription is over. */
  Event next() throws IOException, InterruptedException {
    Object next = inbox.poll(SILENCE_SECONDS, TimeUnit.SECONDS);
    for (; next instanceof Runnable; next = inbox.poll(SILENCE_SECONDS, TimeUnit.SECONDS)) {
      ((Runnable) next).run();
    }
    if (next instanceof Event) {
      return (Event) next;
    }
    throw new IOException(next == null ? "no heartbeat for " + SILENCE_SECONDS + " s" : next.toString());
  }

  /** Sends without waiting. If the call may be lost, the subscription ends, so that Mesos takes its offers back. */
  void send(Call call) {
    outbox.add(call);
  }

  /** Sends, and waits for the answer. */
  void post(Call call) throws IOException, InterruptedException {
    HttpResponse<String> answer = HTTP.send(with(call), BodyHandlers.ofString());
    if (answer.statusCode() / 100 != 2) {
      String text = "the master answers " + call.getType() + " with " + answer.statusCode() + ": " + answer.body();
      if (answer.statusCode() != 400) {
        throw new IOException(text);
      }
      LOG.severe(text); // only this call is wrong
    }
  }

  /** Runs an action between two events, in the thread that takes them. */
  void between(Runnable action) {
    inbox.add(action);
  }

  void end(String reason) {
    inbox.add(reason);
  }

  @Override
  public void close() throws IOException {
    if (stream != null) {
      stream.close();
    }
    reader.interrupt();
    writer.interrupt();
  }

  private HttpRequest with(Call call) {
    return request.copy().POST(BodyPublishers.ofByteArray(call.toByteArray())).build();
  }

  /** Reads one record of RecordIO: its length in decimal, a newline, and its bytes. */
  private Event read() throws IOException {
    StringBuilder digits = new StringBuilder();
    for (int next = stream.read(); next != '\n'; next = stream.read()) {
      if (next < 0) {
        throw new EOFException("the master has closed the stream");
      }
      digits.append((char) next);
    }
    int length = Integer.parseInt(digits.toString());
    byte[] record = stream.readNBytes(length);
    if (record.length < length) {
      throw new EOFException("the stream ends within an event");
    }
    return Event.parseFrom(record);
  }

  private Thread thread(String name, Loop loop) {
    Thread thread = new Thread(() -> {
      try {
        while (true) {
          loop.once();
        }
      } catch (IOException | InterruptedException | RuntimeException error) {
        end(error.toString());
      }
    }, name);
    thread.setDaemon(true);
    return thread;
  }
}
