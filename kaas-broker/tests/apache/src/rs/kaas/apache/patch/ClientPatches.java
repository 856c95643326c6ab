package rs.kaas.apache.patch;

import java.util.List;
import java.util.concurrent.Callable;
import net.bytebuddy.implementation.bind.annotation.FieldValue;
import net.bytebuddy.implementation.bind.annotation.SuperCall;
import net.bytebuddy.implementation.bind.annotation.This;

/** Removes races of Kafka's clients in which no broker takes part. */
public final class ClientPatches {
    private ClientPatches() {}

    /**
     * Many tests close an admin client right after a call. Its thread looks for new calls before it
     * looks for the close, so it can exit without sending that call.
     */
    @Replaces("org.apache.kafka.clients.admin.KafkaAdminClient$AdminClientRunnable#threadShouldExit")
    public static boolean exitAfterNewCalls(@SuperCall Callable<Boolean> shouldExit,
            @This Object lock, @FieldValue("newCalls") List<?> newCalls) throws Exception {
        synchronized (lock) {
            if (!newCalls.isEmpty()) {
                return false;
            }
        }
        return shouldExit.call();
    }
}
