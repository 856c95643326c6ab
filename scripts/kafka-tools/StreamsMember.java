import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TopicInfo;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Topology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.StreamsGroupHeartbeatRequest;
import org.apache.kafka.common.utils.Utils;

/**
 * StreamsMember HOST:PORT NAME FILE is a member of the streams group NAME, with a store for the topic NAME, until FILE
 * exists. It sends the heartbeats itself, because the tools' jars do not include Kafka Streams.
 */
public final class StreamsMember {
    public static void main(String[] arguments) throws IOException, InterruptedException {
        String name = arguments[1];
        var subtopology = new Subtopology().setSubtopologyId("0").setSourceTopics(List.of(name))
            .setStateChangelogTopics(List.of(new TopicInfo().setName(name + "-store-changelog")));
        var request = heartbeat(name, 0).setProcessId("process").setRebalanceTimeoutMs(60_000)
            .setTopology(new Topology().setSubtopologies(List.of(subtopology)))
            .setActiveTasks(List.of()).setStandbyTasks(List.of()).setWarmupTasks(List.of());
        try (Socket socket = new Socket(Utils.getHost(arguments[0]), Utils.getPort(arguments[0]))) {
            while (!Files.exists(Path.of(arguments[2]))) {
                var response = send(socket, request);
                if (response.activeTasks() != null && !response.activeTasks().isEmpty()) {
                    System.out.println("assigned");
                }
                request = heartbeat(name, response.memberEpoch());
                Thread.sleep(200);
            }
            send(socket, heartbeat(name, -1));
            System.out.println("left");
        }
    }

    private static StreamsGroupHeartbeatRequestData heartbeat(String group, int epoch) {
        return new StreamsGroupHeartbeatRequestData().setGroupId(group).setMemberId("member").setMemberEpoch(epoch);
    }

    private static StreamsGroupHeartbeatResponseData send(Socket socket, StreamsGroupHeartbeatRequestData request) throws IOException {
        var header = new RequestHeader(ApiKeys.STREAMS_GROUP_HEARTBEAT, (short) 0, "client", 0);
        byte[] frame = Utils.toArray(new StreamsGroupHeartbeatRequest(request, header.apiVersion()).serializeWithHeader(header));
        var out = new DataOutputStream(socket.getOutputStream());
        out.writeInt(frame.length);
        out.write(frame);
        var in = new DataInputStream(socket.getInputStream());
        var response = (StreamsGroupHeartbeatResponseData) AbstractResponse.parseResponse(ByteBuffer.wrap(in.readNBytes(in.readInt())), header).data();
        Errors.forCode(response.errorCode()).maybeThrow();
        return response;
    }
}
