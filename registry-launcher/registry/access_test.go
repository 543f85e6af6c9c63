// SPDX-License-Identifier: GPL-2.0-or-later OR Apache-2.0

package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/iotest"

	"github.com/distribution/distribution/v3/configuration"
	"github.com/distribution/distribution/v3/registry/handlers"
	"github.com/distribution/distribution/v3/registry/storage/driver"
	"github.com/opencontainers/go-digest"
	"github.com/sirupsen/logrus"
	"golang.org/x/crypto/bcrypt"
)

const (
	manifestType = "application/vnd.oci.image.manifest.v1+json"
	storageYAML  = "version: 0.1\nvalidation: {manifests: {urls: {allow: ['^https://allowed/']}}}\n" +
		"storage: {inmemory: {}, delete: {enabled: true}, maintenance: {uploadpurging: {enabled: false}}}\n"
)

var installHook = sync.OnceFunc(func() {
	logrus.SetOutput(io.Discard)
	logrus.AddHook(failureHook{})
})

type record struct{ status, bytes, address, login, token, user, cause, reason, method, uri string }

// observedRegistry is Distribution with the middleware of access.go and changes.go.
type observedRegistry struct {
	t       *testing.T
	server  *httptest.Server
	records chan record
	log     *changeLog
	headers http.Header
}

func startObserved(t *testing.T, yaml string, fault storageWrapper) *observedRegistry {
	installHook()
	config, err := configuration.Parse(strings.NewReader(storageYAML + yaml))
	if err != nil {
		t.Fatal(err)
	}
	config.Middleware = map[string][]configuration.Middleware{}
	if fault != nil {
		wrapStorage(config, t.Name(), fault)
	}
	r := &observedRegistry{t: t, records: make(chan record, 100), log: newChangeLog("registry"), headers: http.Header{}}
	wrapRepositories(config, t.Name(), r.log.observe)
	reporter := accessReporter{send: r.receive, isOpen: !observeLogins(config), isCache: config.Proxy.RemoteURL != ""}
	r.server = httptest.NewServer(reporter.track(config, handlers.NewApp(context.Background(), config)))
	t.Cleanup(r.server.Close)
	return r
}

func (r *observedRegistry) receive(line []byte) {
	f := strings.Split(strings.TrimSuffix(string(line), "\n"), "\t")
	if len(f) != 11 || bytes.Count(line, []byte("\n")) != 1 {
		r.t.Errorf("the record %q is malformed", line)
		f = make([]string, 11)
	}
	r.records <- record{f[0], f[1], f[3], f[4], f[5], f[6], f[7], f[8], f[9], f[10]}
}

func (r *observedRegistry) request(method, target, body string, headers ...string) http.Header {
	request, _ := http.NewRequest(method, r.server.URL+strings.TrimPrefix(target, r.server.URL), strings.NewReader(body))
	request.Header = r.headers.Clone()
	for pair := range slices.Chunk(headers, 2) {
		request.Header.Set(pair[0], pair[1])
	}
	response, err := r.server.Client().Do(request)
	if err != nil {
		return nil // The registry has aborted the response.
	}
	defer response.Body.Close()
	_, _ = io.Copy(io.Discard, response.Body)
	return response.Header
}

func (r *observedRegistry) send(method, target, body string, headers ...string) record {
	r.request(method, target, body, headers...)
	return <-r.records
}

func (r *observedRegistry) beginUpload() string {
	location := r.request("POST", "/v2/app/blobs/uploads/", "").Get("Location")
	<-r.records
	return location
}

func (r *observedRegistry) pushBlob(content string) record {
	return r.send("PUT", r.beginUpload()+"&digest="+digest.FromString(content).String(), content)
}

func makeManifest(layers string) string {
	return fmt.Sprintf(`{"schemaVersion": 2, "layers": [%s], "config": {"digest": %q, "size": 2,
		"mediaType": "application/vnd.oci.image.config.v1+json"}}`, layers, digest.FromString("{}"))
}

func (r *observedRegistry) pushManifest(reference, content string) record {
	return r.send("PUT", "/v2/app/manifests/"+reference, content, "Content-Type", manifestType)
}

func (r *observedRegistry) expect(got record, status, cause, reason string) {
	r.t.Helper()
	if got.status != status || got.cause != cause || !strings.Contains(got.reason, reason) {
		r.t.Errorf("expected %s with the cause %q and the reason %q, got %+v", status, cause, reason, got)
	}
}

func TestRecordsDescribeOnlyTheRequestsOfClients(t *testing.T) {
	r := startObserved(t, "", nil)
	r.request("GET", "/v2/", "", "User-Agent", "regha/1")
	r.request("GET", "/v2/", "", "User-Agent", "regha-gc/1")
	upload, target := r.pushBlob("12345"), "/v2/app/blobs/"+digest.FromString("12345").String()
	download := r.send("GET", target, "", "X-Forwarded-For", "198.51.100.1, 192.0.2.7")
	if upload.status != "201" || upload.bytes != "5" || upload.address != "127.0.0.1" {
		t.Errorf("the upload has the record %+v", upload)
	}
	if download != (record{status: "200", bytes: "5", address: "192.0.2.7", login: "open", method: "GET", uri: target}) {
		t.Errorf("the download has the record %+v", download)
	}
	r.expect(r.send("HEAD", target, ""), "200", "", "")
	r.expect(r.send("GET", target, "", "Range", "bytes=0-0,2-3"), "206", "", "")
}

func TestOnlyThisNodeMayNameAnotherAddress(t *testing.T) {
	a := access{request: &http.Request{RemoteAddr: "[2001:db8::1]:9", Header: http.Header{"X-Forwarded-For": {"192.0.2.7"}}}}
	if address, forwardedFor := a.findAddress(); address != "2001:db8::1" || forwardedFor != "192.0.2.7" {
		t.Errorf("the client is %q, for %q", address, forwardedFor)
	}
	local := &net.TCPAddr{IP: net.ParseIP("2001:db8::1")}
	a.request = a.request.WithContext(context.WithValue(t.Context(), http.LocalAddrContextKey, local))
	if address, forwardedFor := a.findAddress(); address != "192.0.2.7" || forwardedFor != "" {
		t.Errorf("the proxy's client is %q, for %q", address, forwardedFor)
	}
}

func TestWrongRequestsAreNoFailures(t *testing.T) {
	r := startObserved(t, "", nil)
	r.pushBlob("{}")
	layer := fmt.Sprintf(`{"mediaType": "application/vnd.oci.image.layer.v1.tar", "digest": %q, "size": 2,
		"urls": ["https://other/"]}`, digest.FromString("{}"))
	r.expect(r.pushManifest("v1", makeManifest(layer)), "500", causePolicy, "invalid URL on layer")
	r.expect(r.pushManifest("v1", strings.Replace(makeManifest(""), `: 2,`, `: 3,`, 1)), "500", causeMalformed, "version 3")
	r.expect(r.send("PATCH", r.beginUpload(), "x", "Content-Type", "text/html"), "500", causeMalformed, "")
	for _, contentRange := range []string{"junk", "a-b"} {
		r.expect(r.send("PATCH", r.beginUpload(), "x", "Content-Range", contentRange), "500", causeMalformed, "")
	}
	for _, ending := range []string{"Content-Length: 99\r\n\r\nshort", "Transfer-Encoding: chunked\r\n\r\njunk\r\n"} {
		connection, err := net.Dial("tcp", r.server.Listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(connection, "PATCH %s HTTP/1.1\r\nHost: x\r\n%s", r.beginUpload(), ending)
		if strings.Contains(ending, "short") {
			connection.Close()
		}
		if got := <-r.records; got.cause != causeCancelled {
			t.Errorf("a broken body has the record %+v", got)
		}
		connection.Close()
	}
}

// brokenStorage fails in the middle of large blobs, and for the repository "broken".
type brokenStorage struct{ driver.StorageDriver }

func breakStorage(inner driver.StorageDriver) driver.StorageDriver { return brokenStorage{inner} }

func (s brokenStorage) Reader(ctx context.Context, path string, offset int64) (io.ReadCloser, error) {
	reader, err := s.StorageDriver.Reader(ctx, path, offset)
	if err != nil {
		return nil, err
	}
	if info, _ := s.Stat(ctx, path); info.Size() != 10000 {
		return reader, nil
	}
	return io.NopCloser(io.MultiReader(io.LimitReader(reader, 8000), iotest.ErrReader(errors.New("lost block")))), nil
}

func (s brokenStorage) GetContent(ctx context.Context, path string) ([]byte, error) {
	if strings.Contains(path, "/broken/") {
		return nil, driver.Error{DriverName: "s3", Detail: errors.New("quota\n\treached at https://s3/key?Signature=secret")}
	}
	return s.StorageDriver.GetContent(ctx, path)
}

func TestFailuresOfTheStorageHaveTheirReason(t *testing.T) {
	r, content := startObserved(t, "", breakStorage), strings.Repeat("x", 10000)
	got := r.send("HEAD", "/v2/broken/manifests/v1", "")
	if got.status != "500" || got.cause != "" || got.reason != "s3: quota reached at https://s3/key" {
		t.Errorf("the failure has the record %+v", got)
	}
	r.pushBlob(content)
	r.expect(r.send("GET", "/v2/app/blobs/"+digest.FromString(content).String(), ""), "200", causeAborted, "8000 bytes")
}

func TestCancelledDownloadIsNoFailure(t *testing.T) {
	r, content := startObserved(t, "", nil), strings.Repeat("x", 32<<20)
	r.pushBlob(content)
	connection, err := net.Dial("tcp", r.server.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	fmt.Fprintf(connection, "GET /v2/app/blobs/%s HTTP/1.1\r\nHost: x\r\n\r\n", digest.FromString(content))
	_, _ = bufio.NewReader(connection).ReadString('\n')
	connection.Close()
	r.expect(<-r.records, "200", causeCancelled, "")
}

func TestCacheDistinguishesItsUpstreamFromItsStorage(t *testing.T) {
	upstream := httptest.NewServer(http.HandlerFunc(func(response http.ResponseWriter, request *http.Request) {
		if request.URL.Path != "/v2/" {
			response.WriteHeader(http.StatusBadGateway)
		}
	}))
	defer upstream.Close()
	r := startObserved(t, fmt.Sprintf("proxy: {remoteurl: %q, ttl: 0}\n", upstream.URL), breakStorage)
	blob := digest.FromString("x").String()
	r.expect(r.send("GET", "/v2/app/blobs/"+blob, ""), "500", causeUpstream, "502")
	r.expect(r.send("GET", "/v2/app/manifests/"+blob, ""), "500", causeUpstream, "502")
	r.expect(r.send("GET", "/v2/broken/blobs/"+blob, ""), "500", "", "quota")
}

func (r *observedRegistry) takeChanges() (lines []string) {
	for len(r.log.queue) > 0 {
		c := <-r.log.queue
		lines = append(lines, fmt.Sprintf("%s %s %s %s %s", c.action, c.repository, c.tag, c.digest, c.user))
	}
	return lines
}

func encodeLogin(login string) string { return base64.StdEncoding.EncodeToString([]byte(login)) }

func TestEachChangeHasOneEntryWithItsUser(t *testing.T) {
	users := filepath.Join(t.TempDir(), "htpasswd")
	hash, _ := bcrypt.GenerateFromPassword([]byte("password"), bcrypt.MinCost)
	if err := os.WriteFile(users, []byte("j\x1bö:"+string(hash)+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	r, manifest := startObserved(t, fmt.Sprintf("auth: {htpasswd: {realm: x, path: %q}}\n", users), nil), makeManifest("")
	for login, header := range map[string]string{"none": "", "presented": "Basic " + encodeLogin("j\x1bö:wrong")} {
		if got := r.send("DELETE", "/v2/app/manifests/v1", "", "Authorization", header); got.login != login || got.user != "" {
			t.Errorf("a client without a valid login has the record %+v", got)
		}
	}
	r.headers.Set("Authorization", "Basic "+encodeLogin("j\x1bö:password"))
	if got := r.pushBlob("{}"); got.login != "valid" || got.user != "j?ö" || got.token != "" {
		t.Errorf("a user has the record %+v", got)
	}
	name := digest.FromString(manifest).String()
	r.pushManifest("refused", "junk")
	for _, reference := range []string{name, "v1", "v2"} {
		r.pushManifest(reference, manifest)
	}
	r.send("GET", "/v2/app/manifests/v1", "", "Accept", manifestType)
	for _, reference := range []string{"v1", "v1", name, name} {
		r.send("DELETE", "/v2/app/manifests/"+reference, "")
	}
	var expected []string
	for _, start := range []string{"write app ", "write app v1", "write app v2", "delete app v1", "delete app ", "delete app v2"} {
		expected = append(expected, start+" "+name+" j?ö")
	}
	if got := r.takeChanges(); !slices.Equal(got, expected) {
		t.Errorf("the entries are %q", got)
	}
}

func TestFullLogCountsWhatItDrops(t *testing.T) {
	log := newChangeLog("registry")
	for range queuedMax + 2 {
		log.add(change{})
	}
	if fields := log.listFields(<-log.queue); !slices.Contains(fields, [2]string{"suppressed", "2"}) {
		t.Errorf("the next entry has the fields %q", fields)
	}
}

func TestSenderSplitsBatchesAndOutlivesReghad(t *testing.T) {
	path, line := filepath.Join(t.TempDir(), "socket"), []byte(strings.Repeat("x", 999)+"\n")
	sender := newAccessSender(path, "cache")
	for range 2 * pendingBytesMax / len(line) {
		sender.add(line)
	}
	if len(sender.pending) > pendingBytesMax {
		t.Errorf("%d bytes are pending", len(sender.pending))
	}
	sender.flush()
	socket, err := net.ListenPacket("unixgram", path)
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	for range 40 {
		sender.add(line)
	}
	sender.flush()
	sender.flush()
	for _, count := range []int{32, 8, 0} {
		datagram := make([]byte, 2*datagramBytesMax)
		length, _, _ := socket.ReadFrom(datagram)
		if string(datagram[:length]) != "cache: "+strings.Repeat(string(line), count) {
			t.Errorf("expected %d records, got %d bytes", count, length)
		}
	}
}
