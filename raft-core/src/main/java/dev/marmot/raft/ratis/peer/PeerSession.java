package dev.marmot.raft.ratis.peer;

import dev.marmot.proto.v1.PeerHello;
import dev.marmot.proto.v1.PeerReply;
import dev.marmot.proto.v1.PeerRequest;
import dev.marmot.raft.JobThread;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One connection that another node has opened: its calls, and the answers. One thread reads, until
 * the socket is closed. Raft's answers are small and few, so they fit into the socket's buffer and
 * are written by the thread that has them. Another one writes the rest, so that no thread waits for
 * a slow caller.
 */
final class PeerSession {
  private static final Logger logger = LoggerFactory.getLogger(PeerSession.class);

  /** Callers say something every few seconds. */
  private static final int SILENCE_MILLIS = 2 * PeerLink.SILENCE_MILLIS;

  private final Wire wire;
  private final PeerHello caller;
  private final Predicate<String> mayCall;
  private final PeerService service;
  private final ExecutorService calls;
  private final Executor writer;
  private final Queue<PeerReply> replies = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean writerAwaited = new AtomicBoolean();

  PeerSession(Handshake.Accepted accepted, PeerService service, String name) {
    this.wire = accepted.wire();
    this.caller = accepted.hello();
    this.mayCall = accepted.mayCall();
    this.service = service;
    this.calls = JobThread.open(name + "-calls"); // begins with the first of them
    this.writer = JobThread.open(name + "-answers"); // ends by itself
  }

  /** Serves until the connection ends. */
  void read() {
    boolean direct = false;
    try (wire) {
      wire.patience(SILENCE_MILLIS);
      service.came(caller);
      while (true) {
        PeerRequest request = wire.read(PeerRequest.parser());
        if (request.getId() == 0 && direct) { // no large answer is in the way
          replies.add(PeerReply.getDefaultInstance());
          write();
        } else if (request.getId() == 0) {
          writeLater(PeerReply.getDefaultInstance());
        } else if (service.isDirect(request)) {
          direct = true;
          answerHere(request);
        } else if (!mayCall.test(request.getMethod())) {
          writeLater(
              PeerReply.newBuilder()
                  .setId(request.getId())
                  .setError("the caller's certificate does not allow " + request.getMethod())
                  .build());
        } else {
          calls.execute(() -> service.answer(request, caller, this::writeLater));
        }
      }
    } catch (IOException e) {
      logger.atDebug().addKeyValue("reason", e.toString()).log("a connection ended");
      if (direct && (e instanceof EOFException || e instanceof SocketException)) {
        service.hungUp(caller);
      }
    } finally {
      calls.shutdown();
    }
  }

  private void answerHere(PeerRequest request) {
    service.answer(
        request,
        caller,
        reply -> {
          replies.add(reply);
          write();
        });
  }

  private void writeLater(PeerReply reply) {
    replies.add(reply);
    wakeWriter();
  }

  private void wakeWriter() {
    if (writerAwaited.compareAndSet(false, true)) {
      writer.execute(
          () -> {
            writerAwaited.set(false);
            write();
          });
    }
  }

  private synchronized void write() {
    try {
      for (PeerReply reply = replies.poll(); reply != null; reply = replies.poll()) {
        wire.write(reply);
      }
      wire.flush();
    } catch (IOException e) {
      logger.atDebug().addKeyValue("reason", e.toString()).log("a connection ended");
      wire.close();
    }
  }
}
