package clustercmd_test

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log"
	"os"
	"path"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"quorumlab/network/server/zkclient"
	"quorumlab/protocols/zookeeper/tree"
)

// application is the client of testdata/rehearsal.sh. It prints the path and the size of each lasting znode whose creation
// was acknowledged, and verify reads such lines.
type application struct{ client *zkclient.Client }

// runApplication connects as the variables of the runbooks say, and does what its arguments say.
func runApplication() {
	authority, err := os.ReadFile(os.Getenv("QUORUMLAB_CACERT"))
	trusted := x509.NewCertPool()
	if !trusted.AppendCertsFromPEM(authority) {
		log.Fatal("there is no authority: ", err)
	}
	a := application{zkclient.Connect(context.Background(), zkclient.Options{
		Servers: func() []string { return strings.Split(os.Getenv("QUORUMLAB_SERVERS"), ",") }, SessionTimeout: 10 * time.Second,
		Access: zkclient.Access{TLS: &tls.Config{RootCAs: trusted}, Login: os.Getenv("QUORUMLAB_LOGIN"), SASL: true},
	})}
	defer a.client.Close()
	switch os.Args[1] {
	case "work":
		a.work()
	case "fill":
		count, _ := strconv.Atoi(os.Args[3])
		a.fill(os.Args[2], count)
	case "verify":
		a.verify()
	default:
		log.Fatal("there is no such job: ", os.Args[1])
	}
}

func (a application) call(operation tree.Operation) tree.Result {
	result, err := a.client.Call(context.Background(), operation)
	if err != nil {
		log.Fatal(err)
	}
	return result
}

// contentOf returns the data of a znode, which differs from that of all others.
func contentOf(name string, size int) string { return strings.Repeat(name, size/len(name)+1)[:size] }

// create creates a znode and its missing parents, as Curator does. It reports false if the quota forbids that.
func (a application) create(name string, size int) bool {
	switch code := a.call(tree.Operation{Op: tree.Create, Path: name, Data: contentOf(name, size), ACL: tree.OpenACL()}).Code; code {
	case tree.OK, tree.NodeExists:
		return true
	case tree.NoNode:
		return a.create(path.Dir(name), 0) && a.create(name, size)
	case tree.QuotaExceeded:
	default:
		log.Fatalf("creating %s fails with %v", name, code)
	}
	return false
}

// record is create for a znode that must not be lost.
func (a application) record(name string, size int) bool {
	isCreated := a.create(name, size)
	if isCreated {
		fmt.Println(name, size)
	}
	return isCreated
}

// inParallel calls f with 0, 1, 2 and so on, from many goroutines, each of which ends when f returns false.
func inParallel(f func(i int) bool) {
	var next atomic.Int64
	var all sync.WaitGroup
	for range 64 {
		all.Go(func() {
			for f(int(next.Add(1) - 1)) {
			}
		})
	}
	all.Wait()
}

// work passes items through a queue, and records each in a ledger, until it is killed.
func (a application) work() {
	const backlog = 50
	item := func(i int) string { return fmt.Sprint("/app/queue/item", i) }
	pace := time.Tick(5 * time.Millisecond)
	for i := 0; ; i++ {
		<-pace
		a.create(item(i), 100)
		a.call(tree.Operation{Op: tree.Delete, Path: item(i - backlog), Version: -1})
		a.record(fmt.Sprint("/ledger/", i), 10)
	}
}

// fill creates that many children, or for 0 as many as fit, to the last byte.
func (a application) fill(parent string, count int) {
	for _, size := range []int{1000, 0} {
		inParallel(func(i int) bool {
			return (count == 0 || i < count) && a.record(fmt.Sprint(parent, "/", size, "-", i), size)
		})
		if count > 0 {
			return
		}
	}
}

func (a application) verify() {
	var lines []string
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		lines = append(lines, input.Text())
	}
	a.call(tree.Operation{Op: tree.Sync, Path: "/"})
	inParallel(func(i int) bool {
		if i >= len(lines) {
			return false
		}
		name, digits, _ := strings.Cut(lines[i], " ")
		size, _ := strconv.Atoi(digits)
		if got := a.call(tree.Operation{Op: tree.GetData, Path: name}); got.Code != tree.OK || got.Data != contentOf(name, size) {
			log.Fatalf("%s was acknowledged, but reading it gives the code %v and %.40q", name, got.Code, got.Data)
		}
		return true
	})
	fmt.Println(len(lines), "acknowledged znodes are there")
}
