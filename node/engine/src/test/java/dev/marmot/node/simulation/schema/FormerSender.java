package dev.marmot.node.simulation.schema;

import com.google.protobuf.ByteString;
import dev.marmot.proto.v1.OrderItem;
import dev.marmot.proto.v1.OrderLogEntry;
import dev.marmot.raft.LogId;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.ChangeSource;
import dev.marmot.sqlite.Edit;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Takes out of an origin's change sets what earlier formats lacked. Stored logs can hold such
 * entries, so every node must still apply them.
 *
 * @param unedited whether rows do not say what was done to them now, and cannot be undone
 * @param formatThree whether records are neither undoable nor validated
 */
record FormerSender(BooleanSupplier unedited, BooleanSupplier formatThree) {
  OrderedLogs around(OrderedLogs logs) {
    return (OrderedLogs)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {OrderedLogs.class},
            (proxy, method, arguments) -> {
              if (isFormer()
                  && method.getName().equals("propose")
                  && LogId.ORDER.equals(arguments[0])) {
                OrderLogEntry.Builder entry =
                    OrderLogEntry.parseFrom((ByteString) arguments[1]).toBuilder();
                entry.getItemsBuilderList().stream()
                    .filter(OrderItem.Builder::hasRecord)
                    .forEach(
                        item ->
                            item.getRecordBuilder()
                                .clearDecided()
                                .clearUndoable()
                                .setValidated(!formatThree.getAsBoolean()));
                return logs.propose(LogId.ORDER, entry.build().toByteString());
              }
              return call(logs, method, arguments);
            });
  }

  ChangeSource around(ChangeSource source) {
    return (ChangeSource)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {ChangeSource.class},
            (proxy, method, arguments) -> {
              Object result = call(source, method, arguments);
              return method.getName().equals("capture") && unedited.getAsBoolean()
                  ? ((Optional<?>) result)
                      .map(CapturedChanges.class::cast)
                      .map(
                          it ->
                              it.withRows(
                                  it.rows().stream()
                                      .map(row -> row.edited(Edit.NONE, row.over()))
                                      .toList()))
                  : result;
            });
  }

  private boolean isFormer() {
    return formatThree.getAsBoolean() || unedited.getAsBoolean();
  }

  private static Object call(Object target, Method method, Object[] arguments) throws Throwable {
    try {
      return method.invoke(target, arguments);
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
  }
}
