// Uses the package concurrency of etcd's Go client, as an application would.
//
//	concurrency URL...
//
// Each contender has its own connection, to the next of the URLs. Stops at the first failure.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"net/http"
	"os"
	"strconv"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

const (
	contenders = 6
	rounds     = 10
	// A waiter that should stay blocked is observed for this long.
	blockedFor = 500 * time.Millisecond
)

var (
	ctx         context.Context
	connections int
)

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

func connect() *concurrency.Session {
	urls := os.Args[1:]
	connections++
	client := must(clientv3.New(clientv3.Config{Endpoints: []string{urls[connections%len(urls)]}}))
	return newSession(client, 60)
}

func newSession(client *clientv3.Client, ttl int) *concurrency.Session {
	return must(concurrency.NewSession(client, concurrency.WithTTL(ttl)))
}

// Runs the work in all contenders at once, for all rounds.
func contend(work func(session *concurrency.Session, turn int)) {
	var group sync.WaitGroup
	for contender := range contenders {
		session := connect()
		group.Go(func() {
			for round := range rounds {
				work(session, contender+round)
			}
		})
	}
	group.Wait()
}

// Returns a channel that is closed when the call has returned.
func begin(call func()) <-chan struct{} {
	done := make(chan struct{})
	go func() { call(); close(done) }()
	return done
}

// Waits until a waiter is in the queue behind the holder, then says if it stays blocked.
func staysBlocked(client *clientv3.Client, name string, done <-chan struct{}) bool {
	for must(client.Get(ctx, name+"/", clientv3.WithPrefix())).Count < 2 {
		time.Sleep(20 * time.Millisecond)
	}
	select {
	case <-done:
		return false
	case <-time.After(blockedFor):
		return true
	}
}

func number(client *clientv3.Client, key string) int {
	return must(strconv.Atoi(string(must(client.Get(ctx, key)).Kvs[0].Value)))
}

// Loses updates unless the caller holds a lock.
func increment(client *clientv3.Client, key string) {
	must(client.Put(ctx, key, strconv.Itoa(number(client, key)+1)))
}

// Calls the server's Lock service through the gateway, and returns the key in its response.
func callLockService(session *concurrency.Session, method string, request map[string]any) []byte {
	url := session.Client().Endpoints()[0] + "/v3/lock/" + method
	body := bytes.NewReader(must(json.Marshal(request)))
	post := must(http.NewRequestWithContext(ctx, "POST", url, body))
	response := must(http.DefaultClient.Do(post))
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		log.Fatalf("FAIL %s: %s", url, response.Status)
	}
	var result struct{ Key []byte }
	check(json.NewDecoder(response.Body).Decode(&result))
	return result.Key
}

func lockInServer(session *concurrency.Session, name string) (unlock func()) {
	lease := strconv.FormatInt(int64(session.Lease()), 10)
	key := callLockService(session, "lock", map[string]any{"name": []byte(name), "lease": lease})
	return func() { callLockService(session, "unlock", map[string]any{"key": key}) }
}

func lockInClient(session *concurrency.Session, name string) (unlock func()) {
	mutex := concurrency.NewMutex(session, name)
	check(mutex.Lock(ctx))
	return func() { check(mutex.Unlock(ctx)) }
}

func mutexes() {
	other := connect()
	client := other.Client()
	must(client.Put(ctx, "count", "0"))
	contend(func(session *concurrency.Session, _ int) {
		defer lockInClient(session, "mutex")()
		increment(session.Client(), "count")
	})
	expect("Mutex: no update is lost", contenders*rounds, number(client, "count"))

	holder := newSession(connect().Client(), 5)
	lockInClient(holder, "mutex")
	refusal := concurrency.NewMutex(other, "mutex").TryLock(ctx)
	expect("Mutex: TryLock is refused", true, errors.Is(refusal, concurrency.ErrLocked))
	done := begin(func() { lockInClient(other, "mutex")() })
	expect("Mutex: Lock waits", true, staysBlocked(client, "mutex", done))
	holder.Orphan()
	<-done
	expect("Mutex: it is handed over when the holder's lease expires", -1,
		must(client.TimeToLive(ctx, holder.Lease())).TTL)
}

func bothKindsOfLock() {
	first, second := connect(), connect()
	client := first.Client()
	unlockMutex := lockInClient(first, "both")
	var unlock func()
	done := begin(func() { unlock = lockInServer(second, "both") })
	expect("the server's Lock waits for a Mutex", true, staysBlocked(client, "both", done))
	unlockMutex()
	<-done
	done = begin(func() { lockInClient(first, "both")() })
	expect("a Mutex waits for the server's Lock", true, staysBlocked(client, "both", done))
	unlock()
	<-done

	must(client.Put(ctx, "count", "0"))
	kinds := []func(*concurrency.Session, string) func(){lockInClient, lockInServer}
	contend(func(session *concurrency.Session, turn int) {
		defer kinds[turn%2](session, "both")()
		increment(session.Client(), "count")
	})
	expect("both kinds at once lose no update", contenders*rounds, number(client, "count"))
}

func elections() {
	first := concurrency.NewElection(connect(), "election")
	session := connect()
	second := concurrency.NewElection(session, "election")
	observer := concurrency.NewElection(connect(), "election")
	check(first.Campaign(ctx, "first"))
	leaders := observer.Observe(ctx)
	next := func() string { return string((<-leaders).Kvs[0].Value) }
	expect("Election: the first candidate leads", "first", next())
	done := begin(func() { check(second.Campaign(ctx, "second")) })
	expect("Election: the second waits", true, staysBlocked(session.Client(), "election", done))
	check(first.Proclaim(ctx, "still first"))
	expect("Election: a proclamation is observed", "still first", next())
	check(first.Resign(ctx))
	<-done
	expect("Election: the second leads after a resignation", "second", next())
	check(session.Close())
	_, err := observer.Leader(ctx)
	expect("Election: nobody leads after its session", concurrency.ErrElectionNoLeader, err)
}

func transfers(name string, isolation concurrency.Isolation) {
	client := connect().Client()
	must(client.Put(ctx, "from", "1000"))
	must(client.Put(ctx, "to", "0"))
	contend(func(session *concurrency.Session, _ int) {
		must(concurrency.NewSTM(session.Client(), func(stm concurrency.STM) error {
			stm.Put("from", strconv.Itoa(must(strconv.Atoi(stm.Get("from")))-1))
			stm.Put("to", strconv.Itoa(must(strconv.Atoi(stm.Get("to")))+1))
			return nil
		}, concurrency.WithIsolation(isolation), concurrency.WithAbortContext(ctx)))
	})
	const moved = contenders * rounds
	expect("STM: each transfer counts once, "+name, [2]int{1000 - moved, moved},
		[2]int{number(client, "from"), number(client, "to")})
}

func main() {
	var cancel func()
	ctx, cancel = context.WithTimeout(context.Background(), 3*time.Minute)
	defer cancel()
	mutexes()
	bothKindsOfLock()
	elections()
	transfers("serializable snapshot", concurrency.SerializableSnapshot)
	transfers("serializable", concurrency.Serializable)
	transfers("repeatable reads", concurrency.RepeatableReads)
}
