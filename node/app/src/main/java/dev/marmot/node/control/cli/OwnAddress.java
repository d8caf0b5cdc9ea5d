package dev.marmot.node.control.cli;

import dev.marmot.node.config.Address;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.raft.NetworkFaults;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Chooses the addresses of a new node. Stateless. */
final class OwnAddress {
  private static final Path ROUTES = Path.of("/proc/net/route");

  private OwnAddress() {}

  /** Reads an address whose port may be left out. */
  static Address parse(String option, String given, int port) {
    return Numbers.read(
        option,
        given.strip(),
        text -> Address.parse(text.matches(".*:[^\\]]*") ? text : text + ":" + port));
  }

  /** Sets {@code advertise} and {@code bind}, and returns the first. */
  static Address complete(Map<String, String> options, Supplier<String> host, int port) {
    Optional<Address> bind =
        Optional.ofNullable(options.get("bind")).map(text -> parse("bind", text, port));
    int bound = bind.map(Address::port).orElse(port);
    Address advertise =
        Optional.ofNullable(options.get("advertise"))
            .map(text -> parse("advertise", text, bound))
            .or(() -> bind.filter(address -> !address.isWildcard()))
            .orElseGet(() -> new Address(host.get(), bound));
    options.put("advertise", advertise.toString());
    options.put("bind", bind.orElse(bindFor(advertise)).toString());
    return advertise;
  }

  private static Address bindFor(Address advertise) {
    return advertise.isLoopback() ? advertise : new Address("0.0.0.0", advertise.port());
  }

  /** Lets {@code bind} follow a corrected {@code advertise}, unless the operator has chosen it. */
  static void forgetDerivedBind(Map<String, String> stored) {
    Optional.ofNullable(stored.get("advertise"))
        .map(text -> Numbers.read("advertise", text, Address::parse))
        .ifPresent(advertise -> stored.remove("bind", bindFor(advertise).toString()));
  }

  /** This machine's only IPv4 address, or that of the interface with the default route. */
  static String detect() {
    try {
      List<String> routes = Files.isReadable(ROUTES) ? Files.readAllLines(ROUTES) : List.of();
      List<String> all = new ArrayList<>();
      List<String> routed = new ArrayList<>();
      for (NetworkInterface link : NetworkInterface.networkInterfaces().toList()) {
        if (link.isUp() && !link.isLoopback()) {
          List<String> own =
              link.inetAddresses()
                  .filter(
                      address -> address instanceof Inet4Address && !address.isLinkLocalAddress())
                  .map(InetAddress::getHostAddress)
                  .toList();
          all.addAll(own);
          if (routes.stream()
              .anyMatch(route -> route.startsWith(link.getName() + "\t00000000\t"))) {
            routed.addAll(own);
          }
        }
      }
      return Stream.of(all, routed)
          .filter(found -> found.size() == 1)
          .findFirst()
          .orElseThrow(
              () ->
                  new ControlException(
                      Kind.INVALID,
                      "advertise: is required, because this server has %s; give the one at which the other servers reach it"
                          .formatted(
                              all.isEmpty()
                                  ? "no IPv4 address"
                                  : "the addresses " + String.join(", ", all))))
          .get(0);
    } catch (IOException e) {
      throw new ControlException(
          Kind.INVALID,
          "advertise: is required, because the addresses of this server cannot be read: "
              + e.getMessage(),
          e);
    }
  }

  static void checkFree(String option, Address address) {
    try (ServerSocket socket = new ServerSocket()) {
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(address.host(), address.port()));
    } catch (IOException e) {
      throw new ControlException(
          Kind.FAILED,
          "cannot listen on %s: %s"
              .formatted(
                  address, NetworkFaults.listening(option, address.host(), address.port(), e)),
          e);
    }
  }

  /** The first one from a port on that no program listens on, and no stopped node has. */
  static int freePort(int first, Set<Integer> taken) {
    return IntStream.rangeClosed(first, 0xffff)
        .filter(port -> !taken.contains(port) && isFree(port))
        .findFirst()
        .orElse(first);
  }

  private static boolean isFree(int port) {
    try (ServerSocket socket = new ServerSocket(port)) {
      return socket.isBound();
    } catch (IOException e) {
      return false;
    }
  }
}
