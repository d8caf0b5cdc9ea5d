package dev.marmot.raft;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Finds the users who own TCP sockets on this machine, in Linux's tables; see proc_net(5). A lookup
 * reads through all sockets, so it does not belong on an event loop. Stateless.
 */
public final class LocalSockets {
  private static final Path IPV4 = Path.of("/proc/net/tcp");
  private static final Path IPV6 = Path.of("/proc/net/tcp6");
  private static final String LISTENING = "0A";

  /** Linux lists a table page by page, and can skip a socket when another one closes meanwhile. */
  private static final int ATTEMPTS = 3;

  private LocalSockets() {}

  /**
   * @param open whether a process has it; Linux shows other sockets as root's, whoever made them
   */
  private record Row(
      InetSocketAddress local, InetSocketAddress remote, boolean listens, int uid, boolean open) {}

  /** The user id of this process. */
  public static int self() throws IOException {
    return ownerOf(Path.of("/proc/self"));
  }

  /** The user id of a file's owner. */
  public static int ownerOf(Path file) throws IOException {
    return (Integer) Files.getAttribute(file, "unix:uid");
  }

  /** Whether a user can read all files of this process anyway. */
  public static boolean isSelfOrRoot(int uid) throws IOException {
    return uid == 0 || uid == self();
  }

  /**
   * The user at the other end of a connection.
   *
   * @return empty if no process of this machine has that end open
   * @throws IOException if this system does not list its sockets
   */
  public static OptionalInt peer(InetSocketAddress own, InetSocketAddress other)
      throws IOException {
    Predicate<Row> wanted =
        row -> row.open() && row.local().equals(other) && row.remote().equals(own);
    for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
      for (Path table : tables()) {
        try (Stream<Row> rows = rows(table, other.getPort())) {
          Optional<Row> found = rows.filter(wanted).findFirst();
          if (found.isPresent()) {
            return OptionalInt.of(found.get().uid());
          }
        } catch (UncheckedIOException e) {
          throw e.getCause();
        }
      }
    }
    return OptionalInt.empty();
  }

  /** The users whose sockets may accept a connection to an address. */
  public static Set<Integer> listeners(InetSocketAddress address) throws IOException {
    Set<Integer> users = new HashSet<>();
    for (Path table : tables()) {
      try (Stream<Row> rows = rows(table, address.getPort())) {
        rows.filter(row -> row.listens() && row.local().getPort() == address.getPort())
            .filter(
                row -> row.local().equals(address) || row.local().getAddress().isAnyLocalAddress())
            .forEach(row -> users.add(row.uid()));
      } catch (UncheckedIOException e) {
        throw e.getCause();
      }
    }
    return users;
  }

  /** Java's sockets are those of IPv6 if the kernel has it, also with addresses of IPv4. */
  private static List<Path> tables() {
    return Files.exists(IPV6) ? List.of(IPV6, IPV4) : List.of(IPV4);
  }

  /** The sockets with this port at either end. */
  @SuppressWarnings("StreamResourceLeak") // the callers close it
  private static Stream<Row> rows(Path table, int port) throws IOException {
    String text = ":%04X ".formatted(port);
    return Files.lines(table, StandardCharsets.US_ASCII)
        .filter(line -> line.contains(text))
        .map(line -> line.strip().split(" +", -1))
        .map(
            fields ->
                new Row(
                    address(fields[1]),
                    address(fields[2]),
                    fields[3].equals(LISTENING),
                    Integer.parseUnsignedInt(fields[7]),
                    !fields[9].equals("0")));
  }

  /** An address is printed as words of 32 bits in the processor's byte order. */
  private static InetSocketAddress address(String text) {
    int colon = text.indexOf(':');
    ByteBuffer bytes = ByteBuffer.allocate(colon / 2).order(ByteOrder.nativeOrder());
    for (int i = 0; i < colon; i += 8) {
      bytes.putInt(HexFormat.fromHexDigits(text, i, i + 8));
    }
    try {
      return new InetSocketAddress(
          InetAddress.getByAddress(bytes.array()), // turns an IPv4-mapped address into IPv4
          HexFormat.fromHexDigits(text, colon + 1, text.length()));
    } catch (UnknownHostException e) {
      throw new UncheckedIOException(e);
    }
  }
}
