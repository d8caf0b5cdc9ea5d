package dev.marmot.node.config;

import io.netty.util.NetUtil;
import java.math.BigInteger;

/**
 * A range of IP addresses. Immutable.
 *
 * @param bits length of an address: 32 or 128
 * @param length of the prefix
 */
public record Subnet(BigInteger prefix, int bits, int length) {
  /** Reads {@code 10.0.0.0/8} or a single address. Asks no name server. */
  static Subnet parse(String text) {
    String[] parts = text.split("/", 2);
    byte[] address = NetUtil.createByteArrayFromIpAddressString(parts[0]);
    if (address == null) {
      throw new IllegalArgumentException("must be IP addresses or ranges such as 10.0.0.0/8");
    }
    int bits = address.length * Byte.SIZE;
    int length = parts.length == 1 ? bits : ConfigValues.number(parts[1], 0, bits);
    return new Subnet(new BigInteger(1, address).shiftRight(bits - length), bits, length);
  }

  /** Whether the range holds an address, given as text. */
  public boolean contains(String host) {
    byte[] address = NetUtil.createByteArrayFromIpAddressString(host);
    return address != null
        && address.length * Byte.SIZE == bits
        && new BigInteger(1, address).shiftRight(bits - length).equals(prefix);
  }
}
