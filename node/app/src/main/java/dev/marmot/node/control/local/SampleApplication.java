package dev.marmot.node.control.local;

import dev.marmot.node.common.http.EventLoops;
import dev.marmot.node.config.Address;
import dev.marmot.sqlite.control.sample.SampleShopException;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerRequest;

/** A web application on one thread of this process. It knows nothing of Marmot. Thread-safe. */
public final class SampleApplication implements AutoCloseable {
  private static final int SERVER_ERROR = 500;

  private final Vertx vertx = Vertx.vertx(EventLoops.options());
  private final Pages pages;
  private final HttpServer server;

  /** What the application does. Called on one thread. */
  public interface Pages extends AutoCloseable {
    /** Returns the body of the response. */
    String answer(String method, String path, long bodyBytes);

    @Override
    void close();
  }

  SampleApplication(Pages pages) {
    this.pages = pages;
    this.server =
        vertx
            .createHttpServer()
            .requestHandler(request -> request.endHandler(end -> answer(pages, request)))
            .listen(0, "127.0.0.1")
            .await();
  }

  private static void answer(Pages pages, HttpServerRequest request) {
    String body;
    try {
      body = pages.answer(request.method().name(), request.uri(), request.bytesRead());
    } catch (SampleShopException e) {
      request.response().setStatusCode(SERVER_ERROR);
      body = String.valueOf(e.getMessage());
    }
    var unused = request.response().end(body);
  }

  public Address address() {
    return new Address("127.0.0.1", server.actualPort());
  }

  @Override
  public void close() {
    var unused = vertx.close().await();
    pages.close();
  }
}
