package dev.marmot.node.control.api;

import dev.marmot.node.config.Address;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.Socket;

/**
 * Reserves a port at the second address of {@code localhost}. Browsers and curl try {@code ::1}
 * first, so another user who listened there would collect their keys. The socket does not listen:
 * clients are refused, and go on to the node's address. Thread-safe.
 */
final class LocalhostGuard implements Closeable {
  private final Socket socket = new Socket();

  /** Does nothing unless the port is bound by that name, and this machine has both addresses. */
  @SuppressWarnings("AddressSelection") // the server binds the first address of the name
  void reserve(Address bind) throws IOException {
    if (bind.port() == 0 || !bind.host().equalsIgnoreCase("localhost")) {
      return;
    }
    InetAddress six = InetAddress.getByName("::1");
    InetAddress other =
        InetAddress.getByName(bind.host()).equals(six) ? InetAddress.getByName("127.0.0.1") : six;
    if (NetworkInterface.getByInetAddress(other) != null) {
      socket.setReuseAddress(false);
      socket.bind(new InetSocketAddress(other, bind.port()));
    }
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
