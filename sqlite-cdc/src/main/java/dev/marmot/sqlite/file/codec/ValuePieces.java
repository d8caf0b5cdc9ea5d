package dev.marmot.sqlite.file.codec;

import com.github.luben.zstd.Zstd;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.marmot.proto.v1.ValuePiece;
import dev.marmot.sqlite.LargeValue;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.file.db.ValueBytes;

/** Cuts a large value into the pieces in which it travels. Stateless. */
public final class ValuePieces {
  private ValuePieces() {}

  /** Reads and compresses one of them. */
  public static ValuePiece piece(LargeValue value, int index) {
    return ValuePiece.newBuilder()
        .setValue(ByteString.copyFrom(value.reference()))
        .setOffset((long) index * ProtocolRules.PIECE_BYTES)
        .setFollowing(value.pieces() - 1 - index)
        .setBytes(UnsafeByteOperations.unsafeWrap(Zstd.compress(ValueBytes.slice(value, index), 1)))
        .build();
  }
}
