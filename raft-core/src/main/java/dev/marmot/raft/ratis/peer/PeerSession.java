package dev.marmot.raft.ratis.peer;

import dev.marmot.proto.v1.PeerHello;
import dev.marmot.proto.v1.PeerReply;
import dev.marmot.proto.v1.PeerRequest;
import dev.marmot.raft.JobThread;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One connection that another node has opened: its calls, and the answers. One thread reads, and
 * one writes; both end when its socket is closed.
 */
final class PeerSession {
  private static final Logger logger = LoggerFactory.getLogger(PeerSession.class);

  /** Callers say something every few seconds. */
  private static final int SILENCE_MILLIS = 2 * PeerLink.SILENCE_MILLIS;

  private final Wire wire;
  private final PeerHello caller;
  private final PeerService service;
  private final ExecutorService calls;
  private final BlockingQueue<PeerReply> replies = new LinkedBlockingQueue<>();

  PeerSession(Handshake.Accepted accepted, PeerService service, String name) {
    this.wire = accepted.wire();
    this.caller = accepted.hello();
    this.service = service;
    this.calls = JobThread.open(name + "-calls"); // begins with the first of them
  }

  /** Serves until the connection ends. */
  void read() {
    Thread writer = JobThread.daemon(Thread.currentThread().getName() + "-answers", this::write);
    boolean direct = false;
    try (wire) {
      writer.start();
      wire.patience(SILENCE_MILLIS);
      service.came(caller);
      while (true) {
        PeerRequest request = wire.read(PeerRequest.parser());
        if (request.getId() == 0) {
          replies.add(PeerReply.getDefaultInstance());
        } else if (service.isDirect(request)) {
          direct = true;
          service.answer(request, caller, replies::add);
        } else {
          calls.execute(() -> service.answer(request, caller, replies::add));
        }
      }
    } catch (IOException e) {
      logger.atDebug().addKeyValue("reason", e.toString()).log("a connection ended");
      if (direct && (e instanceof EOFException || e instanceof SocketException)) {
        service.hungUp(caller);
      }
    } finally {
      writer.interrupt();
      calls.shutdown();
    }
  }

  private void write() {
    try {
      while (true) {
        wire.write(replies.take());
        if (replies.isEmpty()) {
          wire.flush();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // the reader has ended
    } catch (IOException e) {
      logger.atDebug().addKeyValue("reason", e.toString()).log("a connection ended");
      wire.close();
    }
  }
}
