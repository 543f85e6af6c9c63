// SPDX-License-Identifier: GPL-2.0-or-later OR Apache-2.0

// This file describes each request of a client in one access record, which reghad classifies and counts.
// supervisord/policy/access/record.h has the format.

package main

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
	"unicode"

	"github.com/distribution/distribution/v3/configuration"
	"github.com/distribution/distribution/v3/internal/dcontext"
	"github.com/distribution/distribution/v3/registry"
	"github.com/distribution/distribution/v3/registry/auth"
	"github.com/sirupsen/logrus"
)

const (
	// regha-launcher sets this variable. Without it, the program neither reports to reghad nor logs changes.
	registryNameVariable = "REGHA_REGISTRY_NAME"
	tokenSuffixBytes     = 12 // As in etc/nginx/nginx.conf.
	textBytesMax         = 1024
	// A failed write can return before net/http has noticed that the client is gone.
	disconnectTimeout = 100 * time.Millisecond
)

type accessKey struct{}

// access is a request in progress.
type access struct {
	request *http.Request
	body    countingBody
	user    string // Empty unless the access controller has accepted a login.
	failure failure
}

// findAccess returns nil outside a request.
func findAccess(ctx context.Context) *access {
	a, _ := ctx.Value(accessKey{}).(*access)
	return a
}

// countingBody is atomic, because an upload can read in another goroutine.
type countingBody struct {
	io.ReadCloser
	bytes     atomic.Int64
	hasFailed atomic.Bool
}

func (body *countingBody) Read(buffer []byte) (int, error) {
	length, err := body.ReadCloser.Read(buffer)
	body.bytes.Add(int64(length))
	if err != nil && err != io.EOF {
		body.hasFailed.Store(true)
	}
	return length, err
}

type accessReporter struct {
	send            func(record []byte)
	isOpen, isCache bool
}

// reportAccesses returns a function that delivers what is still queued when the server has stopped.
func reportAccesses(config *configuration.Configuration) (flush func()) {
	name := os.Getenv(registryNameVariable)
	if name == "" {
		return func() {}
	}
	sender, changes := newAccessSender(accessSocket, name), logChanges(config, name)
	reporter := accessReporter{send: sender.add, isOpen: !observeLogins(config), isCache: config.Proxy.RemoteURL != ""}
	logrus.AddHook(failureHook{})
	registry.RegisterHandler(reporter.track)
	go sender.run()
	return func() { runWithTimeout(changes.flush, sender.flush) }
}

// runWithTimeout keeps a hung journald or reghad from delaying the exit.
func runWithTimeout(steps ...func()) {
	for _, step := range steps {
		done := make(chan struct{})
		go func() { step(); close(done) }()
		select {
		case <-done:
		case <-time.After(time.Second):
		}
	}
}

type observedController struct{ auth.AccessController }

func (c observedController) Authorized(request *http.Request, resources ...auth.Access) (*auth.Grant, error) {
	grant, err := c.AccessController.Authorized(request, resources...)
	if a := findAccess(request.Context()); a != nil && err == nil && grant != nil {
		a.user = grant.User.Name
	}
	return grant, err
}

// observeLogins wraps the access controller. It returns false if the registry has none.
func observeLogins(config *configuration.Configuration) bool {
	kind := config.Auth.Type()
	if kind == "" || strings.EqualFold(kind, "none") {
		return false
	}
	create := func(options map[string]any) (auth.AccessController, error) {
		inner, err := auth.GetAccessController(kind, options)
		return observedController{inner}, err
	}
	if err := auth.Register("regha-"+kind, create); err != nil {
		panic(err) // The name is not unique.
	}
	config.Auth = configuration.Auth{"regha-" + kind: config.Auth.Parameters()}
	return true
}

func isOwnRequest(request *http.Request) bool {
	return strings.HasPrefix(request.UserAgent(), "regha/") || strings.HasPrefix(request.UserAgent(), "regha-gc/")
}

func (reporter accessReporter) track(_ *configuration.Configuration, next http.Handler) http.Handler {
	return http.HandlerFunc(func(response http.ResponseWriter, request *http.Request) {
		a, start := &access{request: request}, time.Now()
		ctx := context.WithValue(request.Context(), accessKey{}, a)
		inner := request.WithContext(withFailureLogger(ctx))
		if request.ContentLength != 0 {
			a.body.ReadCloser, inner.Body = request.Body, &a.body
		}
		if isOwnRequest(request) {
			next.ServeHTTP(response, inner)
			return
		}
		counters, response := dcontext.WithResponseWriter(ctx, response)
		hasReturned := false
		defer func() { // Distribution aborts a response with a panic.
			duration := time.Since(start)
			status, sent := counters.Value("http.response.status").(int), counters.Value("http.response.written").(int64)
			if !hasReturned || (request.Method == http.MethodGet && isTruncated(response.Header(), status, sent)) {
				a.noteAbort(sent)
			}
			reporter.send(reporter.format(a, status, sent, duration))
		}()
		next.ServeHTTP(response, inner)
		hasReturned = true
	})
}

func isTruncated(header http.Header, status int, sent int64) bool {
	length, err := strconv.ParseInt(header.Get("Content-Length"), 10, 64)
	return err == nil && sent < length && (status == http.StatusOK || status == http.StatusPartialContent)
}

func (a *access) noteAbort(sent int64) {
	select {
	case <-a.request.Context().Done():
	case <-time.After(disconnectTimeout):
	}
	a.failure.cause = causeAborted
	a.failure.addReason(fmt.Sprintf("the response ended after %d bytes", sent))
}

func (reporter accessReporter) findCause(a *access, status int) string {
	isRead := a.request.Method == http.MethodGet || a.request.Method == http.MethodHead
	switch {
	case status < http.StatusBadRequest && a.failure.cause == "":
		return ""
	case a.request.Context().Err() != nil || a.body.hasFailed.Load():
		return causeCancelled
	case a.failure.cause == causeAborted && a.request.Header.Get("Range") == "": // A cache only relays ranges.
		return causeAborted
	case reporter.isCache && isRead && !a.failure.isFromStorage:
		return causeUpstream
	}
	return a.failure.cause
}

func (reporter accessReporter) describeLogin(a *access) (login, tokenSuffix string) {
	header := a.request.Header.Get("Authorization")
	switch {
	case reporter.isOpen:
		return "open", ""
	case header == "":
		return "none", ""
	case a.user == "":
		return "presented", ""
	case strings.HasPrefix(header, "Bearer ") && len(header) > 4*tokenSuffixBytes:
		return "valid", header[len(header)-tokenSuffixBytes:]
	}
	return "valid", ""
}

// findAddress trusts X-Forwarded-For only from this node's own proxy, which has appended its client.
func (a *access) findAddress() (address, forwardedFor string) {
	forwardedFor = strings.Join(a.request.Header.Values("X-Forwarded-For"), ", ")
	peer, err := netip.ParseAddrPort(a.request.RemoteAddr)
	if err != nil {
		return "", forwardedFor
	}
	local, _ := a.request.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	isLocal := peer.Addr().IsLoopback() || (local != nil && local.IP.Equal(peer.Addr().AsSlice()))
	comma := strings.LastIndexByte(forwardedFor, ',')
	if client, err := netip.ParseAddr(strings.TrimSpace(forwardedFor[comma+1:])); err == nil && isLocal {
		return client.Unmap().WithZone("").String(), forwardedFor[:max(comma, 0)]
	}
	return peer.Addr().Unmap().WithZone("").String(), forwardedFor
}

// sanitize limits a client's text, and replaces whatever could end a field or control a terminal.
func sanitize(text string) string {
	return strings.Map(func(character rune) rune {
		if unicode.IsPrint(character) {
			return character
		}
		return '?'
	}, text[:min(len(text), textBytesMax)])
}

func (reporter accessReporter) format(a *access, status int, sent int64, duration time.Duration) []byte {
	login, tokenSuffix := reporter.describeLogin(a)
	address, _ := a.findAddress()
	record := make([]byte, 0, 256)
	for _, number := range [...]int64{int64(status), sent + a.body.bytes.Load(), duration.Microseconds()} {
		record = append(strconv.AppendInt(record, number, 10), '\t')
	}
	for _, text := range [...]string{address, login, tokenSuffix, a.user, reporter.findCause(a, status), a.failure.reason, a.request.Method} {
		record = append(append(record, sanitize(text)...), '\t')
	}
	return append(append(record, sanitize(a.request.RequestURI)...), '\n')
}
