import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.concurrent.Semaphore;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;

/** Owns an ephemeral znode that only its principal may read, and reads it again after its next login. */
public class KerberosClient {
    public static void main(String[] args) throws Exception {
        Semaphore logins = new Semaphore(0);
        ZooKeeper client = new ZooKeeper(args[0], 20_000, event -> {
            if (event.getState() == KeeperState.SaslAuthenticated) {
                logins.release();
            }
        });
        logins.acquire();
        client.create("/own", "secret".getBytes(), ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.EPHEMERAL);
        System.out.println("created for " + client.getACL("/own", null).get(0).getId());
        new BufferedReader(new InputStreamReader(System.in)).readLine();
        logins.acquire();
        while (true) {
            try {
                System.out.println("read " + new String(client.getData("/own", false, null)));
                break;
            } catch (org.apache.zookeeper.KeeperException.ConnectionLossException e) {
                logins.acquire();
            }
        }
        Thread.currentThread().join(); // The script has further servers for it to log in to.
    }
}
