package rs.kaas.apache.internals;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import net.bytebuddy.ByteBuddy;
import net.bytebuddy.description.method.MethodDescription;
import net.bytebuddy.description.modifier.Visibility;
import net.bytebuddy.dynamic.scaffold.subclass.ConstructorStrategy;
import net.bytebuddy.implementation.InvocationHandlerAdapter;
import net.bytebuddy.matcher.ElementMatchers;
import org.objenesis.ObjenesisHelper;
import rs.kaas.apache.cluster.Invocation;
import scala.Option;
import scala.jdk.javaapi.OptionConverters;

/**
 * Makes objects that have the type of a part of Kafka's broker. A call goes to the method of a view
 * that has the same name and parameters. Any other call fails the test, and names what it needed.
 */
final class StandIn {
    private static final Map<Class<?>, Class<?>> SUBCLASSES = new ConcurrentHashMap<>();
    private static final String HANDLER = "standInHandler";

    private StandIn() {}

    static <T> T of(Class<T> type, Object view) {
        Class<?> subclass = SUBCLASSES.computeIfAbsent(type, StandIn::subclass);
        T standIn = type.cast(ObjenesisHelper.newInstance(subclass));
        InvocationHandler handler = (self, method, arguments) -> {
            try {
                Method answer = view.getClass().getDeclaredMethod(method.getName(), method.getParameterTypes());
                return convert(answer.invoke(view, arguments), method.getReturnType());
            } catch (NoSuchMethodException e) {
                throw Invocation.missing(type.getSimpleName() + "." + method.getName());
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        };
        try {
            subclass.getField(HANDLER).set(standIn, handler);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
        return standIn;
    }

    /** Gives a result the type that this release of Kafka declares. Its classes move from Scala to Java. */
    private static Object convert(Object result, Class<?> type) {
        if (result instanceof Option<?> option && type == Optional.class) {
            return OptionConverters.toJava(option);
        }
        return result instanceof ReplicasView ? of(type, result) : result;
    }

    private static Class<?> subclass(Class<?> type) {
        // Scala compiles each default argument into a method, which stays as it is.
        var untouched = ElementMatchers.<MethodDescription>isDeclaredBy(Object.class).or(ElementMatchers.nameContains("$default$"));
        return new ByteBuddy().subclass(type, ConstructorStrategy.Default.NO_CONSTRUCTORS)
            .defineField(HANDLER, InvocationHandler.class, Visibility.PUBLIC)
            .method(ElementMatchers.isPublic().and(ElementMatchers.not(untouched))).intercept(InvocationHandlerAdapter.toField(HANDLER))
            .make().load(type.getClassLoader()).getLoaded();
    }
}
