/** Prints the address, the port binding and the variables of the manual's container, without starting it. */
public class Describe {
    public static void main(String[] args) throws Exception {
        var container = new ChronikContainer();
        System.out.println(container.getBootstrapServers());
        System.out.println(String.join(",", container.getPortBindings()));
        container.getEnv().forEach(System.out::println);
    }
}
