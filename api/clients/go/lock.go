// Package conclave holds a fair lock of a Conclave cluster while a function runs.
//
//	err := conclave.WithLock(ctx, "web/report", conclave.Options{Wait: time.Minute},
//		func(ctx context.Context, fence uint64) error { return save(ctx, fence) })
//
// The guide is docs/use/libraries.md in Conclave's repository. Comments cite its rules by number.
package conclave

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// Test for these errors with [errors.Is]. The work has run only in the case of ErrLost.
var (
	// ErrBusy means that another client held the lock until the wait ended.
	ErrBusy = errors.New("busy")
	// ErrUnavailable means that no address could serve the request until the wait ended.
	ErrUnavailable = errors.New("unavailable")
	// ErrDenied means that the token may not write the key with the lock's name.
	ErrDenied = errors.New("denied")
	// ErrLost means that another client may have got the lock while the work ran.
	ErrLost = errors.New("lost")
)

// NoWait is the [Options.Wait] that takes only a free lock.
const NoWait time.Duration = -1

// Options configures [WithLock]. The zero value is ready to use.
type Options struct {
	// Wait limits the wait for the lock. With zero, only the context limits it.
	Wait time.Duration
	// TTL is the time after which the servers free the lock of a silent holder.
	// The default is 20 s, and the minimum is 1 s.
	TTL time.Duration
	// Addresses are agents or servers of one cluster, tried in turn. Default: CONCLAVE_HTTP_ADDR.
	Addresses []string
	// Token is the ACL token. Default: CONCLAVE_HTTP_TOKEN_FILE, then CONCLAVE_HTTP_TOKEN.
	Token string
	// CAFile has the CA certificates for https:// addresses. Default: CONCLAVE_CACERT.
	CAFile string
	// OnOverrun is called on another goroutine if the work still runs when a lost lock is about
	// to expire. Pass ExitProcess for work that uses neither its context nor its fence.
	OnOverrun func()
}

// ExitProcess is an [Options.OnOverrun] that ends the process with code 125, without any cleanup.
func ExitProcess() { os.Exit(125) }

// Shares of the TTL, counted from when the last successful request was sent.
const (
	renewAt   = 0.25
	lostAt    = 0.7
	overrunAt = 0.9
)

const (
	defaultTTL    = 20 * time.Second
	attemptMax    = 10 * time.Second // Limits an attempt if an eighth of the TTL is longer.
	releaseMax    = 20 * time.Second // Limits the retries of a release if the TTL is longer.
	serverWaitMax = 24 * time.Hour
	pause         = 200 * time.Millisecond // Between attempts, and between looks at the clock.
	keepAlive     = 3 * time.Second        // Only keepalives reveal a dead host to a waiter.
	keepAlivesMax = 3                      // The host is dead if it answers none of these.
	replyMaxBytes = 4096
)

// WithLock waits for the lock, renews it until work returns, and releases it. It is not reentrant.
//
// Each later holder of the lock gets a higher fence. The work's context is cancelled when ctx is,
// or when the lock is lost. WithLock returns the work's error, joined with [ErrLost] after a loss.
func WithLock(ctx context.Context, name string, options Options,
	work func(ctx context.Context, fence uint64) error) (err error) {
	c, err := newClient(name, options)
	if err != nil {
		return fmt.Errorf("cannot take lock %q: %w", name, err)
	}
	fence, sent, err := acquire(ctx, c, options.Wait)
	if err != nil {
		return fmt.Errorf("cannot take lock %q: %w", name, err)
	}
	workCtx, cancelWork := context.WithCancelCause(ctx)
	l := &lease{client: c, fence: fence, sent: sent, cancelWork: cancelWork}

	// Rule 7: cancelled work needs the lock while it cleans up.
	running, stop := context.WithCancel(context.WithoutCancel(ctx))
	go l.keepRenewing(running)
	go l.watchClock(running, options.OnOverrun)
	defer func() {
		stop()
		cancelWork(nil)
		if loss := l.release(); loss != nil && !errors.Is(err, loss) { // Rule 8.
			err = errors.Join(loss, err)
		}
	}()
	return work(workContext{workCtx, l}, fence)
}

// acquire retries until the wait has ended and each address has had two chances.
func acquire(ctx context.Context, c *client, wait time.Duration) (uint64, stopwatch, error) {
	if wait == 0 {
		wait = math.MaxInt64
	}
	began := startStopwatch()
	for failures := 0; ; {
		// Only an address that has just replied is trusted with a long wait.
		fence, r := c.acquire(ctx, 0)
		if waited := began.elapsed(); r.status == http.StatusConflict && waited < wait {
			fence, r = c.acquire(ctx, min(wait-waited, serverWaitMax))
		}
		if r.status == http.StatusOK && r.sent.elapsed() > c.shareOfTTL(renewAt) { // Rule 3.
			r = c.renew(ctx, fence)
		}

		isLate := began.elapsed() >= wait
		switch {
		case ctx.Err() != nil:
			if fence != 0 {
				c.release(fence)
			}
			return 0, stopwatch{}, ctx.Err()
		case r.status == http.StatusOK:
			return fence, r.sent, nil
		case r.status == http.StatusConflict:
			if isLate {
				return 0, stopwatch{}, fmt.Errorf("%w: %s", ErrBusy, r.text)
			}
			sleep(ctx, pause)
		case r.status == http.StatusUnauthorized || r.status == http.StatusForbidden:
			return 0, stopwatch{}, fmt.Errorf("%w: %s", ErrDenied, r.text)
		case r.isTransient():
			failures++
			if isLate && failures >= 2*len(c.endpoints) {
				return 0, stopwatch{}, fmt.Errorf("%w: %s", ErrUnavailable, r.text)
			}
			if failures == 2*len(c.endpoints) {
				slog.Warn("cannot take the lock; still trying", "lock", c.name, "error", r.text)
			}
			c.failOver(ctx)
		default:
			return 0, stopwatch{}, errors.New(r.text)
		}
	}
}

// workContext reads the clock in Err, because after a pause the work may wake before the timer.
type workContext struct {
	context.Context
	lease *lease
}

func (c workContext) Err() error {
	if c.Context.Err() == nil {
		_ = c.lease.check() // A loss cancels the context.
	}
	return c.Context.Err()
}

// A lease is an acquired lock.
type lease struct {
	client     *client
	fence      uint64
	cancelWork context.CancelCauseFunc

	mutex        sync.Mutex // Guards the fields below.
	sent         stopwatch  // Started when the last successful request was sent.
	renewalError string
	loss         error
}

// check returns the loss, or nil while the lock can be relied on.
func (l *lease) check() error {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if l.sent.elapsed() >= l.client.shareOfTTL(lostAt) {
		l.lose("it could not be renewed in time: " + firstOf(l.renewalError, "no reply"))
	}
	return l.loss
}

// record applies what a server has said about the lock, and reports whether that was conclusive.
func (l *lease) record(r reply) bool {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if r.status == http.StatusForbidden && l.client.tokenFile != "" {
		r.status = 0 // The file may get a new token in time.
	}
	switch r.status {
	case http.StatusOK:
		l.sent, l.renewalError = r.sent, ""
	case http.StatusConflict, http.StatusForbidden:
		l.lose(r.text)
	default:
		l.renewalError = r.text
		return false
	}
	return true
}

// lose keeps the first reason. The caller holds the mutex.
func (l *lease) lose(reason string) {
	if l.loss == nil {
		l.loss = fmt.Errorf("lock %q is %w: %s", l.client.name, ErrLost, reason)
		l.cancelWork(l.loss)
	}
}

func (l *lease) timeUntil(share float64) time.Duration {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return l.client.shareOfTTL(share) - l.sent.elapsed()
}

// sleepUntil reports whether the work still runs. It sleeps in steps, as timers ignore suspension.
func (l *lease) sleepUntil(running context.Context, share float64) bool {
	for running.Err() == nil {
		left := l.timeUntil(share)
		if left <= 0 {
			return true
		}
		sleep(running, min(left, pause))
	}
	return false
}

// keepRenewing follows rules 4 and 5.
func (l *lease) keepRenewing(running context.Context) {
	for l.sleepUntil(running, renewAt) && l.check() == nil {
		r := l.client.renew(running, l.fence)
		if running.Err() != nil || l.check() != nil {
			return
		}
		if !l.record(r) {
			l.client.failOver(running)
		}
	}
}

// watchClock follows rules 5 and 6. Neither a link nor a log can block it.
func (l *lease) watchClock(running context.Context, onOverrun func()) {
	var loss error
	for loss == nil && l.sleepUntil(running, lostAt) {
		loss = l.check()
	}
	if !l.sleepUntil(running, overrunAt) {
		return
	}
	logging, logged := context.WithCancel(context.Background())
	go func() {
		defer logged()
		slog.Error("a lock is about to expire; its work is still running", "error", loss)
	}()
	if onOverrun != nil {
		sleep(logging, l.client.ttl/100)
		onOverrun()
	}
}

// release follows rule 7, and returns the loss if there was one. A failure is only logged: the
// work is done, and the lock will expire.
func (l *lease) release() error {
	loss, began := l.check(), startStopwatch()
	r := l.client.release(l.fence) // The servers may count even a lost lock as held.
	if loss != nil {
		return loss
	}
	if r.status == http.StatusConflict { // No earlier attempt can have released it.
		l.record(r)
		return l.check()
	}
	for r.isTransient() && l.timeUntil(1) > 0 && began.elapsed() < releaseMax {
		l.client.failOver(context.Background())
		r = l.client.release(l.fence)
	}
	if r.status != http.StatusOK && r.status != http.StatusConflict {
		slog.Warn("the lock is left to expire", "lock", l.client.name, "error", r.text)
	}
	return nil
}

func sleep(ctx context.Context, duration time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, duration)
	defer cancel()
	<-ctx.Done()
}

// A stopwatch measures elapsed time, including the time of a suspension (rule 2).
type stopwatch struct {
	start  time.Time
	uptime time.Duration // Zero if it is unknown.
}

// startStopwatch reads CLOCK_BOOTTIME from /proc, as the system call would not compile everywhere.
func startStopwatch() stopwatch {
	text, _ := os.ReadFile("/proc/uptime")
	seconds, _, _ := strings.Cut(string(text), " ")
	uptime, _ := time.ParseDuration(seconds + "s")
	return stopwatch{time.Now(), uptime}
}

func (s stopwatch) elapsed() time.Duration {
	now := startStopwatch()
	monotonic := now.start.Sub(s.start)
	if s.uptime != 0 && now.uptime != 0 {
		return max(monotonic, now.uptime-s.uptime)
	}
	return max(monotonic, now.start.Round(0).Sub(s.start)) // Round(0) leaves the wall time.
}

type reply struct {
	status int // Zero if there was no usable reply.
	text   string
	sent   stopwatch
}

func (r reply) isTransient() bool {
	return r.status == 0 || r.status == http.StatusTooManyRequests || r.status >= 500
}

// A client sends the requests of one call of WithLock, each over a new connection.
type client struct {
	name, owner  string
	ttl, timeout time.Duration
	header       atomic.Pointer[http.Header]
	tokenFile    string
	endpoints    []endpoint
	failOvers    atomic.Uint64 // Selects the endpoint.
}

type endpoint struct {
	base      string
	transport *http.Transport
}

func newClient(name string, options Options) (*client, error) {
	ttl := firstOf(options.TTL, defaultTTL)
	if ttl < time.Second {
		return nil, fmt.Errorf("the TTL must be at least 1 second: %v", ttl)
	}
	header, err := credentials(options.Token)
	if err != nil {
		return nil, err
	}
	// Rule 1: the servers recognise a retry by its owner, and return the same fence.
	var random [16]byte
	if _, err := rand.Read(random[:]); err != nil {
		return nil, err
	}
	host, _ := os.Hostname() // It only helps operators to find the holder.
	owner := fmt.Sprintf("%s pid %d %x", host, os.Getpid(), random)

	c := &client{name: name, owner: owner, ttl: ttl, timeout: min(ttl/8, attemptMax)}
	c.header.Store(&header)
	if options.Token == "" {
		c.tokenFile = variable("HTTP_TOKEN_FILE")
	}
	if len(options.Addresses) == 0 {
		options.Addresses = []string{firstOf(variable("HTTP_ADDR"), "127.0.0.1:8500")}
	}
	for _, address := range options.Addresses {
		e, err := newEndpoint(address, options.CAFile, c.timeout)
		if err != nil {
			return nil, err
		}
		c.endpoints = append(c.endpoints, e)
	}
	return c, nil
}

func (c *client) shareOfTTL(share float64) time.Duration {
	return time.Duration(share * float64(c.ttl))
}

func (c *client) acquire(ctx context.Context, wait time.Duration) (uint64, reply) {
	query := url.Values{"owner": {c.owner}, "ttl": {c.ttl.String()}, "wait": {wait.String()}}
	r := c.send(ctx, http.MethodPut, "?"+query.Encode(), wait)
	if r.status != http.StatusOK {
		return 0, r
	}
	fence, err := strconv.ParseUint(r.text, 10, 64)
	if err != nil {
		return 0, reply{text: fmt.Sprintf("the reply is not a fence: %.40q", r.text)}
	}
	return fence, r
}

func (c *client) renew(ctx context.Context, fence uint64) reply {
	r := c.send(ctx, http.MethodPut, fmt.Sprintf("/renew?fence=%d", fence), 0)
	if r.status == http.StatusOK && r.text != "true" {
		return reply{text: fmt.Sprintf("the reply is not a renewal: %.40q", r.text)}
	}
	return r
}

// release passes "all", because each retry of the acquisition may have added a hold.
func (c *client) release(fence uint64) reply {
	return c.send(context.Background(), http.MethodDelete, fmt.Sprintf("?fence=%d&all", fence), 0)
}

func (c *client) failOver(ctx context.Context) {
	c.failOvers.Add(1)
	sleep(ctx, min(pause, c.timeout/2))
}

// send repeats a denied request if the token file has a new token.
func (c *client) send(ctx context.Context, method, suffix string, wait time.Duration) reply {
	used := c.header.Load().Get("X-Consul-Token")
	r := c.sendOnce(ctx, method, suffix, wait)
	if r.status != http.StatusForbidden {
		return r
	}
	if file, err := os.Stat(c.tokenFile); err != nil || !file.Mode().IsRegular() {
		return r
	}
	header, err := credentials("")
	if err != nil || header.Get("X-Consul-Token") == used {
		return r
	}
	c.header.Store(&header)
	return c.send(ctx, method, suffix, wait)
}

// sendOnce limits the whole attempt (rule 4). It follows no redirect, which would leak the token.
func (c *client) sendOnce(ctx context.Context, method, suffix string, wait time.Duration) reply {
	ctx, cancel := context.WithTimeout(ctx, wait+c.timeout)
	defer cancel()
	e := c.endpoints[c.failOvers.Load()%uint64(len(c.endpoints))]
	failed := func(err error) reply { return reply{text: fmt.Sprintf("%s: %v", e.base, err)} }

	path := url.URL{Path: "/v1/lock/" + c.name}
	request, err := http.NewRequestWithContext(ctx, method, e.base+path.EscapedPath()+suffix, nil)
	if err != nil {
		return failed(err)
	}
	request.Header = *c.header.Load()
	sent := startStopwatch()
	response, err := e.transport.RoundTrip(request)
	if err != nil {
		return failed(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, replyMaxBytes))
	if err != nil {
		return failed(err)
	}
	text := firstOf(strings.TrimSpace(string(body)), response.Status)
	return reply{response.StatusCode, text, sent}
}

func newEndpoint(address, caFile string, timeout time.Duration) (endpoint, error) {
	u, err := parseAddress(address)
	if err != nil {
		return endpoint{}, err
	}
	dialer := net.Dialer{Timeout: timeout, KeepAlive: keepAlive}
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		link, err := dialer.DialContext(ctx, network, address)
		if tcp, ok := link.(*net.TCPConn); ok {
			limitKeepAlives(tcp, syscall.SetsockoptInt)
		}
		return link, err
	}
	e := endpoint{u.String(), &http.Transport{
		DialContext: dial, TLSHandshakeTimeout: timeout, DisableKeepAlives: true,
	}}
	switch u.Scheme {
	case "https":
		e.transport.TLSClientConfig, err = tlsConfig(caFile)
	case "unix":
		e.base = "http://localhost"
		e.transport.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
			return dialer.DialContext(ctx, "unix", u.Path)
		}
	}
	return e, err
}

// keepAliveOptions has TCP_KEEPINTVL and TCP_KEEPCNT, which package syscall lacks on some systems.
var keepAliveOptions = map[string]struct{ interval, count int }{
	"darwin":  {0x101, 0x102},
	"freebsd": {0x200, 0x400},
	"linux":   {5, 6},
	"netbsd":  {5, 6},
	"windows": {17, 16},
}

// limitKeepAlives does the work of net.KeepAliveConfig, which would need Go 1.23. The type of a
// socket differs between systems. After an error, the system's slower defaults apply.
func limitKeepAlives[Socket ~int | ~uintptr](link *net.TCPConn,
	setOption func(socket Socket, level, option, value int) error) {
	options, isKnown := keepAliveOptions[runtime.GOOS]
	raw, err := link.SyscallConn()
	if !isKnown || err != nil {
		return
	}
	_ = raw.Control(func(fd uintptr) {
		_ = setOption(Socket(fd), syscall.IPPROTO_TCP, options.interval, int(keepAlive.Seconds()))
		_ = setOption(Socket(fd), syscall.IPPROTO_TCP, options.count, keepAlivesMax)
	})
}

// The variables mean the same as for the conclave command.

func variableInForce(name string) string {
	if os.Getenv("CONCLAVE_"+name) != "" {
		return "CONCLAVE_" + name
	}
	return "CONSUL_" + name
}

func variable(name string) string {
	return os.Getenv(variableInForce(name))
}

func boolVariable(name string, fallback bool) (bool, error) {
	switch word := strings.ToLower(variable(name)); word {
	case "":
		return fallback, nil
	case "1", "t", "true", "yes", "on":
		return true, nil
	case "0", "f", "false", "no", "off":
		return false, nil
	default:
		return false, fmt.Errorf("%s is %q; use true or false", variableInForce(name), word)
	}
}

func parseAddress(text string) (*url.URL, error) {
	if strings.Contains(text, "@") && !strings.HasPrefix(text, "unix:") {
		return nil, errors.New("an address cannot contain a password; use CONCLAVE_HTTP_AUTH")
	}
	forcesTLS, err := boolVariable("HTTP_SSL", false)
	if err != nil {
		return nil, err
	}
	scheme, rest, hasScheme := strings.Cut(strings.TrimSpace(text), "://")
	if !hasScheme {
		scheme, rest = "http", scheme
	}
	if scheme = strings.ToLower(scheme); scheme == "http" || scheme == "tcp" {
		scheme = "http"
		if forcesTLS {
			scheme = "https"
		}
	}
	if strings.HasPrefix(rest, ":") {
		rest = "127.0.0.1" + rest
	}
	if u, err := url.Parse(scheme + "://" + strings.TrimRight(rest, "/")); err == nil {
		port, portErr := strconv.ParseUint(u.Port(), 10, 16)
		isHost := u.Host != "" && (u.Port() == "" || portErr == nil && port != 0)
		isSocket := u.Host == "" && u.Path != ""
		if isHost && (scheme == "http" || scheme == "https") || isSocket && scheme == "unix" {
			return u, nil
		}
	}
	return nil, fmt.Errorf(
		"bad address %q: expected host:port, https://host:port or unix:///path", text)
}

func credentials(token string) (http.Header, error) {
	if path := variable("HTTP_TOKEN_FILE"); token == "" && path != "" {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		token = strings.TrimSpace(strings.TrimPrefix(string(text), "\ufeff"))
	}
	token = strings.TrimSpace(firstOf(token, variable("HTTP_TOKEN")))
	if strings.ContainsFunc(token, func(r rune) bool { return r < ' ' || r > '~' }) {
		return nil, errors.New("the token must be one line of ASCII")
	}
	header := http.Header{}
	if token != "" {
		header.Set("X-Consul-Token", token)
	}
	if login := variable("HTTP_AUTH"); login != "" {
		header.Set("Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(login)))
	}
	return header, nil
}

func tlsConfig(caFile string) (*tls.Config, error) {
	verifies, err := boolVariable("HTTP_SSL_VERIFY", true)
	if err != nil {
		return nil, err
	}
	config := &tls.Config{ServerName: variable("TLS_SERVER_NAME"), InsecureSkipVerify: !verifies}
	if path := variable("CLIENT_CERT"); path != "" {
		pair, err := tls.LoadX509KeyPair(path, firstOf(variable("CLIENT_KEY"), path))
		if err != nil {
			return nil, fmt.Errorf("cannot load %s: %w", path, err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	file, folder := firstOf(caFile, variable("CACERT")), variable("CAPATH")
	if file != "" || folder != "" {
		config.RootCAs, err = loadCAs(file, folder)
	}
	return config, err
}

func loadCAs(file, folder string) (*x509.CertPool, error) {
	var paths []string
	if file != "" {
		paths = append(paths, file)
	}
	if folder != "" {
		entries, err := os.ReadDir(folder)
		if err != nil {
			return nil, err
		}
		for _, entry := range entries {
			path := filepath.Join(folder, entry.Name())
			if info, err := os.Stat(path); err == nil && !info.IsDir() {
				paths = append(paths, path)
			}
		}
	}
	pool := x509.NewCertPool()
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		if !pool.AppendCertsFromPEM(text) {
			return nil, fmt.Errorf("cannot load %s: it has no certificate", path)
		}
	}
	return pool, nil
}

// firstOf returns value, or fallback if value is zero.
func firstOf[T comparable](value, fallback T) T {
	var zero T
	if value == zero {
		return fallback
	}
	return value
}
