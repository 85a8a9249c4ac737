import java.io.PrintStream;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.cloud.client.discovery.DiscoveryClient;

/**
 * A Spring Cloud application that registers itself, and then looks itself up without pause. It
 * writes a line for each lookup to the file in the property `lookups`: the number of instances
 * found, or the error.
 */
@SpringBootConfiguration
@EnableAutoConfiguration
public class SpringOrders {
  public static void main(String[] arguments) throws Exception {
    DiscoveryClient discovery =
        SpringApplication.run(SpringOrders.class, arguments).getBean(DiscoveryClient.class);
    try (PrintStream lookups = new PrintStream(System.getProperty("lookups"))) {
      for (; ; Thread.sleep(100)) {
        try {
          lookups.println(discovery.getInstances("orders").size());
        } catch (RuntimeException error) {
          lookups.println(error.toString().replace('\n', ' '));
        }
      }
    }
  }
}
