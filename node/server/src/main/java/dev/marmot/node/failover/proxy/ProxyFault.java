package dev.marmot.node.failover.proxy;

import dev.marmot.proto.v1.ProxyError;
import org.jspecify.annotations.Nullable;

/**
 * Why the proxy answers in place of the application. Clients see the message, but not the cause.
 */
final class ProxyFault extends RuntimeException {
  static final int BAD_GATEWAY = 502;
  static final int UNAVAILABLE = 503;
  private static final long serialVersionUID = 1L;

  private final int status;
  private final Delivery delivery;

  /** What became of the request. */
  enum Delivery {
    /** The application has not seen it, and another attempt may succeed. */
    RETRYABLE,
    /** The same, once the primary's application has exited. */
    HANDING_OVER,
    /** The application has not seen it. */
    REFUSED,
    /** It may have had an effect, so it is never sent again. */
    UNKNOWN
  }

  ProxyFault(int status, Delivery delivery, String reason, @Nullable Throwable cause) {
    super(reason, cause, false, false);
    this.status = status;
    this.delivery = delivery;
  }

  static ProxyFault retryable(String reason, @Nullable Throwable cause) {
    return new ProxyFault(UNAVAILABLE, Delivery.RETRYABLE, reason, cause);
  }

  static ProxyFault handingOver() {
    return new ProxyFault(
        UNAVAILABLE, Delivery.HANDING_OVER, "the application is stopping for a handover", null);
  }

  static ProxyFault refused(int status, String reason) {
    return new ProxyFault(status, Delivery.REFUSED, reason, null);
  }

  static ProxyFault unknown(int status, String reason, @Nullable Throwable cause) {
    return new ProxyFault(status, Delivery.UNKNOWN, reason, cause);
  }

  /** A failure that nothing has classified may have come after an effect. */
  static ProxyFault of(Throwable failure) {
    return failure instanceof ProxyFault fault
        ? fault
        : unknown(BAD_GATEWAY, "the application did not send a complete response", failure);
  }

  static ProxyFault of(ProxyError error) {
    if (error.getHandingOver()) {
      return handingOver();
    }
    return new ProxyFault(
        error.getStatus(),
        error.getSent() ? Delivery.UNKNOWN : Delivery.RETRYABLE,
        error.getReason(),
        null);
  }

  int status() {
    return status;
  }

  Delivery delivery() {
    return delivery;
  }

  boolean isRetryable() {
    return delivery == Delivery.RETRYABLE || delivery == Delivery.HANDING_OVER;
  }

  boolean sent() {
    return delivery == Delivery.UNKNOWN;
  }

  ProxyError toError() {
    return ProxyError.newBuilder()
        .setStatus(status)
        .setReason(String.valueOf(getMessage()))
        .setSent(sent())
        .setHandingOver(delivery == Delivery.HANDING_OVER)
        .build();
  }

  /** The body of the response. */
  String text() {
    return "Marmot proxy: "
        + getMessage()
        + (sent()
            ? ". The outcome is unknown: check whether the request took effect before you repeat it.\n"
            : ". The request was not sent to the application.\n");
  }
}
