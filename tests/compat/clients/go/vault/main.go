// Asks for what Vault asks when its storage and its service registration are Consul's, with the
// official client: the address of the agent, entries alone and in transactions, lists, a lock that
// two of them want, a service with a check. The token comes from CONSUL_HTTP_TOKEN. Ends with an
// error at the first answer that Vault could not work with.
package main

import (
	"fmt"
	"log"
	"strings"
	"time"

	"github.com/hashicorp/consul/api"
)

const path = "vault/"

func must(doing string, err error) {
	if err != nil {
		log.Fatalf("%s: %v", doing, err)
	}
}

func expect(holds bool, what string, got any) {
	if !holds {
		log.Fatalf("expected %s, got %v", what, got)
	}
}

// store writes, reads, lists and removes entries.
func store(client *api.Client) {
	kv := client.KV()
	_, err := kv.Put(&api.KVPair{Key: path + "core/seal-config", Value: []byte("one")}, nil)
	must("put", err)
	for _, options := range []*api.QueryOptions{{}, {RequireConsistent: true}} {
		pair, _, err := kv.Get(path+"core/seal-config", options)
		must("get", err)
		expect(pair != nil && string(pair.Value) == "one", "the entry", pair)
	}
	pair, _, err := kv.Get(path+"core/none", nil)
	must("get of nothing", err)
	expect(pair == nil, "nothing", pair)
	ok, answer, _, err := kv.Txn(api.KVTxnOps{
		{Verb: api.KVSet, Key: path + "logical/a/b", Value: []byte("two")},
		{Verb: api.KVSet, Key: path + "logical/c", Value: []byte("three")},
		{Verb: api.KVDelete, Key: path + "core/seal-config"},
	}, nil)
	must("transaction", err)
	expect(ok && len(answer.Errors) == 0, "a transaction without errors", answer)
	keys, _, err := kv.Keys(path+"logical/", "/", nil)
	must("list", err)
	expect(strings.Join(keys, " ") == "vault/logical/a/ vault/logical/c", "two names", keys)
	_, err = kv.Delete(path+"logical/c", nil)
	must("delete", err)
}

func newLock(client *api.Client, value string) *api.Lock {
	lock, err := client.LockOpts(&api.LockOptions{
		Key:            path + "core/lock",
		Value:          []byte(value),
		SessionName:    "Vault Lock",
		MonitorRetries: 5,
		SessionTTL:     api.DefaultLockSessionTTL,
		LockWaitTime:   api.DefaultLockWaitTime,
	})
	must("lock options", err)
	return lock
}

// lead lets a second one wait for the lock until the first gives it back.
func lead(client *api.Client) {
	first, second := newLock(client, "first"), newLock(client, "second")
	lost, err := first.Lock(nil)
	must("lock", err)
	expect(lost != nil, "the lock", lost)
	led := make(chan error)
	go func() {
		_, err := second.Lock(nil)
		led <- err
	}()
	pair, _, err := client.KV().Get(path+"core/lock", nil)
	must("who leads", err)
	expect(pair != nil && pair.Session != "" && string(pair.Value) == "first", "the first", pair)
	must("unlock", first.Unlock())
	must("the second one's lock", <-led)
	must("the second one's unlock", second.Unlock())
}

// register makes the service known, with a check that Vault reports itself.
func register(client *api.Client) {
	agent := client.Agent()
	self, err := agent.Self()
	must("self", err)
	address, ok := self["Member"]["Addr"].(string)
	expect(ok, "the address of the agent", self["Member"])
	id := fmt.Sprintf("vault:%s:8200", address)
	must("service", agent.ServiceRegister(&api.AgentServiceRegistration{
		ID: id, Name: "vault", Tags: []string{"active", "initialized"}, Port: 8200, Address: address,
	}))
	check := id + ":vault-sealed-check"
	must("check", agent.CheckRegister(&api.AgentCheckRegistration{
		ID: check, Name: "Vault Sealed Status", ServiceID: id,
		AgentServiceCheck: api.AgentServiceCheck{
			TTL: (5 * time.Minute).String(), Status: api.HealthCritical,
		},
	}))
	must("unsealed", agent.PassTTL(check, "Vault Unsealed"))
	found, _, err := client.Catalog().Service("vault", "", &api.QueryOptions{AllowStale: true})
	must("catalog", err)
	expect(len(found) == 1 && found[0].ServiceID == id, "the service", found)
	must("sealed", agent.FailTTL(check, "Vault Sealed"))
	must("no service", agent.ServiceDeregister(id))
}

func main() {
	log.SetFlags(0)
	client, err := api.NewClient(api.DefaultConfig())
	must("client", err)
	store(client)
	lead(client)
	register(client)
	fmt.Println("Vault can work with this")
}
