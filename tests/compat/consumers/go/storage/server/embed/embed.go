// Package embed stands in for etcd's package of that name. Kubernetes' tests call it to get a fresh
// store; here they get a process: the shell command in STORE_COMMAND. It finds in its environment
// STORE_PORT and STORE_PEER_PORT (on 127.0.0.1), STORE_DIR, and STORE_PROGRESS: the interval of
// progress notifications, such as "1s". The store's output goes to standard error.
package embed

import (
	"crypto/tls"
	"errors"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"syscall"
	"time"
)

type NoTLS struct{}

func (NoTLS) ClientConfig() (*tls.Config, error) { return nil, nil }

// Config has the members that the tests set.
type Config struct {
	Name, Dir, InitialCluster                                                string
	UnsafeNoFsync                                                            bool
	ListenPeerUrls, AdvertisePeerUrls, ListenClientUrls, AdvertiseClientUrls []url.URL
	ZapLoggerBuilder                                                         any
	ClientTLSInfo                                                            NoTLS
	WatchProgressNotifyInterval, ExperimentalWatchProgressNotifyInterval     time.Duration
}

func NewConfig() *Config                             { return &Config{} }
func NewZapLoggerBuilder(any) any                    { return nil }
func (*Config) InitialClusterFromName(string) string { return "" }

type Etcd struct {
	Server  *Etcd
	address string
	process *exec.Cmd
	ready   chan struct{}
	ended   chan error
}

func StartEtcd(config *Config) (*Etcd, error) {
	command := os.Getenv("STORE_COMMAND")
	if command == "" {
		return nil, errors.New("STORE_COMMAND is not set")
	}
	progress := max(config.WatchProgressNotifyInterval,
		config.ExperimentalWatchProgressNotifyInterval)
	if progress == 0 {
		progress = 10 * time.Minute
	}
	port := config.ListenClientUrls[0].Port()
	e := &Etcd{
		address: "http://127.0.0.1:" + port,
		ready:   make(chan struct{}),
		ended:   make(chan error),
	}
	e.Server = e
	e.process = exec.Command("sh", "-c", "exec "+command)
	e.process.Env = append(os.Environ(), "STORE_PORT="+port,
		"STORE_PEER_PORT="+config.ListenPeerUrls[0].Port(),
		"STORE_DIR="+config.Dir, "STORE_PROGRESS="+progress.String())
	e.process.Stdout, e.process.Stderr = os.Stderr, os.Stderr
	e.process.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := e.process.Start(); err != nil {
		return nil, err
	}
	go e.awaitHealth()
	return e, nil
}

func (e *Etcd) awaitHealth() {
	for {
		if response, err := http.Get(e.address + "/health"); err == nil {
			response.Body.Close()
			if response.StatusCode == http.StatusOK {
				close(e.ready)
				return
			}
		}
		select {
		case <-e.ended:
			return
		case <-time.After(50 * time.Millisecond):
		}
	}
}

func (e *Etcd) ReadyNotify() <-chan struct{} { return e.ready }
func (e *Etcd) Err() <-chan error            { return e.ended }
func (e *Etcd) Cluster() *Etcd               { return e }
func (e *Etcd) ClientURLs() []string         { return []string{e.address} }
func (e *Etcd) Stop()                        { e.process.Process.Kill() }

func (e *Etcd) Close() {
	e.Stop()
	e.process.Wait()
	close(e.ended)
}
