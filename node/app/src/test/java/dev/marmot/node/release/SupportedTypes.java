package dev.marmot.node.release;

import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** The Java API: the documented types, and all of Marmot's types that their signatures expose. */
final class SupportedTypes {
  private static final List<String> DOCUMENTED =
      List.of(
          "dev.marmot.node.embed.Marmot",
          "dev.marmot.node.control.ControlException",
          "dev.marmot.node.config.InvalidConfigException",
          "dev.marmot.node.feed.sink.ChangeSink");

  private final Set<String> names = new TreeSet<>();

  private SupportedTypes() {}

  /** Their binary names on the class path; none in a release that cannot be embedded. */
  static Set<String> find() throws ClassNotFoundException {
    SupportedTypes found = new SupportedTypes();
    if (ClassLoader.getSystemResource(classFile(DOCUMENTED.get(0))) != null) {
      for (String name : DOCUMENTED) {
        found.add(Class.forName(name));
      }
    }
    return found.names;
  }

  static String classFile(String name) {
    return name.replace('.', '/') + ".class";
  }

  private void add(Type type) {
    if (type instanceof ParameterizedType generic) {
      add(generic.getRawType());
      Stream.of(generic.getActualTypeArguments()).forEach(this::add);
    } else if (type instanceof WildcardType wildcard) {
      Stream.of(wildcard.getUpperBounds()).forEach(this::add);
      Stream.of(wildcard.getLowerBounds()).forEach(this::add);
    } else if (type instanceof GenericArrayType array) {
      add(array.getGenericComponentType());
    } else if (type instanceof Class<?> plain && plain.isArray()) {
      add(plain.getComponentType());
    } else if (type instanceof Class<?> plain
        && plain.getName().startsWith("dev.marmot.")
        && names.add(plain.getName())) {
      exposedBy(plain).forEach(this::add);
    }
  }

  private static List<Type> exposedBy(Class<?> type) {
    List<Type> exposed = new ArrayList<>(List.of(type.getGenericInterfaces()));
    exposed.addAll(List.of(type.getClasses()));
    Stream.ofNullable(type.getGenericSuperclass()).forEach(exposed::add);
    visible(type.getDeclaredFields()).map(Field::getGenericType).forEach(exposed::add);
    visible(type.getDeclaredMethods()).map(Method::getGenericReturnType).forEach(exposed::add);
    Stream.<Executable>concat(
            visible(type.getDeclaredMethods()), visible(type.getDeclaredConstructors()))
        .forEach(
            member -> {
              exposed.addAll(List.of(member.getGenericParameterTypes()));
              exposed.addAll(List.of(member.getGenericExceptionTypes()));
            });
    return exposed;
  }

  private static <M extends Member> Stream<M> visible(M[] members) {
    return Stream.of(members)
        .filter(member -> (member.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED)) != 0);
  }
}
