package rs.kaas.apache.patch;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Marks a static method as the new body of methods in Kafka's jars. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
@interface Replaces {
    /** The methods, as {@code CLASS#METHOD}. Among overloads, {@code /COUNT} chooses by the parameters. */
    String[] value();
}
