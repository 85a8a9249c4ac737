import java.io.PrintStream;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.loadbalancer.LoadBalancerClient;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestTemplate;

/**
 * A Spring Cloud application that registers itself, and then looks itself up without pause. It
 * writes a line for each lookup to the file in the property `lookups`: the number of instances
 * found, or the error. It forwards requests to the service `web`.
 */
@SpringBootConfiguration
@EnableAutoConfiguration
@RestController
public class SpringOrders {
  private final LoadBalancerClient balancer;
  private final RestTemplate http = new RestTemplate();

  public SpringOrders(LoadBalancerClient balancer) {
    this.balancer = balancer;
  }

  @GetMapping("/")
  public String forward() {
    return http.getForObject(balancer.choose("web").getUri(), String.class);
  }

  public static void main(String[] arguments) throws Exception {
    DiscoveryClient discovery =
        SpringApplication.run(SpringOrders.class, arguments).getBean(DiscoveryClient.class);
    if (System.getProperty("lookups") == null) return;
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
