import io.grpc.CallOptions;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.io.InputStream;
import java.util.Scanner;
import java.util.concurrent.TimeUnit;

/**
 * Calls the backends of grpc_peer.py at the target in its argument, without retries. Prints a line
 * for each call: the answer, or FAILED and why.
 */
public class GrpcClient {
  private static class Text implements MethodDescriptor.Marshaller<String> {
    public InputStream stream(String request) {
      return InputStream.nullInputStream();
    }

    public String parse(InputStream reply) {
      return new Scanner(reply).nextLine();
    }
  }

  public static void main(String[] arguments) throws InterruptedException {
    var who = MethodDescriptor.newBuilder(new Text(), new Text())
        .setType(MethodDescriptor.MethodType.UNARY).setFullMethodName("web/Who").build();
    var channel = Grpc.newChannelBuilder(arguments[0], InsecureChannelCredentials.create())
        .disableRetry().build();
    for (; ; Thread.sleep(50)) {
      var options = CallOptions.DEFAULT.withDeadlineAfter(300, TimeUnit.SECONDS);
      try {
        System.out.println(ClientCalls.blockingUnaryCall(channel, who, options, ""));
      } catch (StatusRuntimeException error) {
        System.out.println("FAILED " + error.getMessage());
      }
    }
  }
}
