package dev.marmot.node.failover.exec;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.StandardSocketOptions;
import java.nio.file.Path;

/** An application that listens on a port, and fails if that is taken. */
final class PortProgram {
  private PortProgram() {}

  /** The shell command that runs it. */
  static String command(int port, String... options) {
    return "exec '%s' -XX:TieredStopAtLevel=1 -cp '%s' %s %d %s"
        .formatted(
            Path.of(System.getProperty("java.home"), "bin", "java"),
            PortProgram.class.getProtectionDomain().getCodeSource().getLocation().getPath(),
            PortProgram.class.getName(),
            port,
            String.join(" ", options));
  }

  /** After the port: "share" for SO_REUSEPORT, or a file to hold open. */
  public static void main(String[] arguments) throws IOException {
    String option = arguments.length > 1 ? arguments[1] : "";
    try (ServerSocket socket = new ServerSocket();
        RandomAccessFile file =
            new RandomAccessFile(option.startsWith("/") ? option : "/dev/null", "rw")) {
      socket.setOption(StandardSocketOptions.SO_REUSEPORT, option.equals("share"));
      socket.bind(
          new InetSocketAddress(InetAddress.getLoopbackAddress(), Integer.parseInt(arguments[0])));
      System.out.println("listening with " + file.length() + " bytes");
      while (true) {
        socket.accept().close();
      }
    }
  }
}
