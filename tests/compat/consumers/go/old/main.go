// Uses an old release of etcd's Go client, as an application would. Stops at the first failure.
//
//	etcd-go URL...
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"
)

var ctx context.Context

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func expect[T comparable](what string, wanted, got T) {
	if got != wanted {
		log.Fatalf("FAIL %s: %v, not %v", what, got, wanted)
	}
	fmt.Println("ok  ", what)
}

func connect(user, password string) (*Client, error) {
	return New(Config{
		Endpoints: os.Args[1:], Username: user, Password: password, DialTimeout: time.Minute})
}

func list(client *Client, prefix string) string {
	var pairs []string
	for _, pair := range must(client.Get(ctx, prefix, WithPrefix())).Kvs {
		pairs = append(pairs, fmt.Sprintf("%s=%s", pair.Key, pair.Value))
	}
	return strings.Join(pairs, " ")
}

func checkKeys(client *Client) {
	first := must(client.Put(ctx, "k/a", "1")).Header.Revision
	changes := client.Watch(ctx, "k/", WithPrefix(), WithRev(first))
	swap := func() bool {
		return must(client.Txn(ctx).If(Compare(Value("k/a"), "=", "1")).
			Then(OpPut("k/a", "2")).Else(OpPut("k/b", "3")).Commit()).Succeeded
	}
	expect("a txn that succeeds", true, swap())
	expect("a txn that fails", false, swap())
	expect("get a prefix", "k/a=2 k/b=3", list(client, "k/"))
	expect("get an old revision", "1",
		string(must(client.Get(ctx, "k/a", WithRev(first))).Kvs[0].Value))
	expect("delete", 1, must(client.Delete(ctx, "k/a")).Deleted)

	var seen []string
	for response := range changes {
		for _, event := range response.Events {
			seen = append(seen, fmt.Sprintf("%s %s", event.Type, event.Kv.Key))
		}
		if len(seen) >= 4 {
			break
		}
	}
	expect("watch", "PUT k/a, PUT k/a, PUT k/b, DELETE k/a", strings.Join(seen, ", "))
}

func checkLeases(client *Client) {
	lease := must(client.Grant(ctx, 600)).ID
	must(client.Put(ctx, "leased", "x", WithLease(lease)))
	expect("keep a lease alive", 600, (<-must(client.KeepAlive(ctx, lease))).TTL)
	expect("its key is there", "leased=x", list(client, "leased"))
	must(client.Revoke(ctx, lease))
	expect("its key goes with it", "", list(client, "leased"))
}

func checkMutex(client *Client) {
	holder := NewMutex(must(NewSession(client)), "door")
	waiter := NewMutex(must(NewSession(must(connect("", "")))), "door")
	check(holder.Lock(ctx))
	entered := make(chan error, 1)
	go func() { entered <- waiter.Lock(ctx) }()
	for must(client.Get(ctx, "door/", WithPrefix())).Count < 2 {
		time.Sleep(50 * time.Millisecond)
	}
	time.Sleep(500 * time.Millisecond)
	expect("a second contender waits for the mutex", 0, len(entered))
	check(holder.Unlock(ctx))
	expect("it enters after the release", nil, <-entered)
	check(waiter.Unlock(ctx))
}

func checkLogin(client *Client) {
	for _, name := range []string{"root", "app"} {
		must(client.UserAdd(ctx, name, name+"-password"))
		must(client.RoleAdd(ctx, name))
		must(client.UserGrantRole(ctx, name, name))
	}
	must(client.RoleGrantPermission(ctx, "app", "app/", "app0", ReadWrite))
	must(client.AuthEnable(ctx))

	_, err := connect("app", "wrong")
	expect("a wrong password is refused",
		"etcdserver: authentication failed, invalid user ID or password", fmt.Sprint(err))
	app := must(connect("app", "app-password"))
	first := must(app.Put(ctx, "app/a", "1")).Header.Revision
	expect("a user writes in its range", "app/a=1", list(app, "app/"))
	expect("and watches it", 1, len((<-app.Watch(ctx, "app/a", WithRev(first))).Events))
	_, err = app.Put(ctx, "k/a", "1")
	expect("but cannot write elsewhere", "etcdserver: permission denied", fmt.Sprint(err))
	must(must(connect("root", "root-password")).AuthDisable(ctx))
}

func main() {
	var cancel context.CancelFunc
	ctx, cancel = context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	client := must(connect("", ""))
	checkKeys(client)
	checkLeases(client)
	checkMutex(client)
	checkLogin(client)
}
