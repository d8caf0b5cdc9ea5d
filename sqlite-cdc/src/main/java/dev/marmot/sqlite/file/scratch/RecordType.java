package dev.marmot.sqlite.file.scratch;

import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Takes the records of one class apart, and puts them together again. Immutable. */
final class RecordType {
  private static final ClassValue<RecordType> TYPES =
      new ClassValue<>() {
        @Override
        protected RecordType computeValue(Class<?> type) {
          return new RecordType(type);
        }
      };

  private final List<Method> accessors;
  private final Constructor<?> constructor;

  private RecordType(Class<?> type) {
    accessors =
        Arrays.stream(type.getRecordComponents()).map(RecordComponent::getAccessor).toList();
    try {
      constructor =
          type.getDeclaredConstructor(
              accessors.stream().map(Method::getReturnType).toArray(Class<?>[]::new));
    } catch (NoSuchMethodException e) {
      throw new LinkageError(type + " lacks its canonical constructor", e);
    }
    constructor.setAccessible(true);
    accessors.forEach(it -> it.setAccessible(true));
  }

  static RecordType of(Record record) {
    return TYPES.get(record.getClass());
  }

  int size() {
    return accessors.size();
  }

  @Nullable Object component(Record record, int index) {
    try {
      return accessors.get(index).invoke(record);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("cannot read a " + record.getClass(), e);
    }
  }

  Object create(@Nullable Object[] components) {
    try {
      return constructor.newInstance(components);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("cannot make a " + constructor.getDeclaringClass(), e);
    }
  }
}
