package dev.marmot.node.cluster.discovery;

import dev.marmot.node.common.text.TextFiles;
import dev.marmot.node.common.units.Lists;
import dev.marmot.node.config.Address;
import dev.marmot.node.config.Search;
import dev.marmot.sqlite.FileFaults;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Properties;
import java.util.stream.Stream;
import javax.naming.Context;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.directory.DirContext;
import javax.naming.directory.InitialDirContext;

/** Asks the DNS, or reads a file. Stateless; calls block. */
final class Lookup {
  private Lookup() {}

  /**
   * The addresses that a search gives now, in no order.
   *
   * @throws IOException with the name that does not resolve
   */
  static List<Address> addresses(Search search) throws IOException {
    try {
      return switch (search.way()) {
        case DNS ->
            Stream.of(InetAddress.getAllByName(search.name()))
                .map(found -> new Address(found.getHostAddress(), search.port()))
                .toList();
        case SRV -> services(search.name());
        case FILE -> listed(search);
      };
    } catch (UnknownHostException | NamingException e) {
      throw new IOException("%s does not resolve (%s)".formatted(search, e.getMessage()), e);
    } catch (IOException e) {
      throw new IOException("%s cannot be read: %s".formatted(search, FileFaults.advice(e)), e);
    } catch (IllegalArgumentException e) {
      throw new IOException("an entry of %s %s".formatted(search, e.getMessage()), e);
    }
  }

  private static List<Address> listed(Search search) throws IOException {
    List<Address> addresses = new ArrayList<>();
    List<String> lines = TextFiles.read(Path.of(search.name())).lines().toList();
    for (int at = 0; at < lines.size(); at++) {
      for (String entry : Lists.parse(lines.get(at).replaceFirst("(?s)#.*", ""))) {
        String host = entry.replaceFirst("^[0-9]+@", "");
        try {
          addresses.add(
              Address.parse(host.matches(".*:[0-9]+") ? host : host + ":" + search.port()));
        } catch (IllegalArgumentException e) {
          throw new IllegalArgumentException("in line %d %s".formatted(at + 1, e.getMessage()), e);
        }
      }
    }
    return addresses;
  }

  /** RFC 2782. The JDK keeps none of these answers, and asks again over TCP when one is cut off. */
  @SuppressWarnings("BanJNDI") // only texts are read, from the DNS, for a name without a scheme
  private static List<Address> services(String name) throws NamingException {
    Properties settings = new Properties();
    settings.setProperty(Context.INITIAL_CONTEXT_FACTORY, "com.sun.jndi.dns.DnsContextFactory");
    settings.setProperty("com.sun.jndi.dns.timeout.retries", "2");
    DirContext dns = new InitialDirContext(settings);
    try {
      Attribute records = dns.getAttributes(name, new String[] {"SRV"}).get("SRV");
      if (records == null) {
        throw new NamingException("it has no SRV record");
      }
      return Collections.list(records.getAll()).stream()
          .map(record -> record.toString().split(" ", -1))
          .map(fields -> Address.parse(fields[3].replaceFirst("\\.$", "") + ":" + fields[2]))
          .toList();
    } finally {
      dns.close();
    }
  }

  /** Whether a node that listens here is reached at an address. */
  static boolean leadsTo(Address address, Address bind) {
    try {
      InetAddress host = InetAddress.getByName(address.host());
      return address.port() == bind.port()
          && (bind.isWildcard()
              ? NetworkInterface.getByInetAddress(host) != null
              : host.equals(InetAddress.getByName(bind.host())));
    } catch (IOException e) {
      return false; // whoever calls there is told why
    }
  }
}
