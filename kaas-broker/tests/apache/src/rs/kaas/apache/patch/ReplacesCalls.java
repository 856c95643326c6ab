package rs.kaas.apache.patch;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Marks a static method that some classes call in place of its first parameter's method of that name. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
@interface ReplacesCalls {
    /** The calling classes. */
    String[] value();
}
