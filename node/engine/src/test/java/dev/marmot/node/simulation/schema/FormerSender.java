package dev.marmot.node.simulation.schema;

import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.ChangeSource;
import dev.marmot.sqlite.Edit;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Takes the edits out of an origin's rows. The stored logs of an upgraded cluster can hold such
 * rows.
 *
 * @param unedited whether rows do not say what was done to them now
 */
record FormerSender(BooleanSupplier unedited) {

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

  private static Object call(Object target, Method method, Object[] arguments) throws Throwable {
    try {
      return method.invoke(target, arguments);
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
  }
}
