/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "probes/http/http.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "base/net/curl_options.h"
#include "base/strbuf.h"
#include "probes/http/result.h"
#include "probes/http/tls.h"
#include "probes/request.h"

/*
 * Each probe gets a connection lifetime from this range, so that connections opened together do not
 * expire together.
 */
#define CONNECTION_LIFETIME_MIN_S 6L
#define CONNECTION_LIFETIME_MAX_S 10L
#define CURL_RECEIVE_BUFFER_BYTES 4096L
#define BODY_BUFFER_BYTES         16384 /* Maximum size of a body that is searched or parsed. */
#define CLIENT_BODY_BUFFER_BYTES  ((size_t)1024 * 1024)
#define CLIENT_DNS_CACHE_S        2L

/* Of the manifest that setup pushes as regha/any:latest. */
#define EMPTY_IMAGE_DIGEST "sha256:84a376679459bcddd6069d7e9f4d2881e8bb824ac81c57a5f153e0fb3aa50a0e"

struct probe_http_client {
    /* Must be first: the completion callback casts it to this struct. */
    struct probe_curl_transfer transfer;
    struct probe_prober *prober;
    probe_http_done_fn *on_done;
    CURL *easy;
    struct curl_slist *headers;    /* Headers of unsigned requests. */
    struct curl_slist *s3_headers; /* Headers of the last S3 request. */
    struct curl_slist *connect_to_list;
    struct probe_http_request request;
    bool connect_only;
    /* The last S3 request replaced the trusted CAs with those from the registry's S3 settings. */
    bool uses_s3_ca_settings;
    /* The last request was an anonymous GET, and libcurl's options are still set for that. */
    bool last_was_anonymous_get;
    bool is_in_curl_loop; /* The handle is added to the curl loop. */
    /* The request was stopped, but its name lookup is still running. */
    bool has_abandoned_dns_lookup;
    /* A new request is waiting for the name lookup of a stopped request to finish. */
    bool request_queued;
    bool is_resolving;      /* A name lookup is in progress. */
    bool is_new_connection; /* This request opened a new connection instead of reusing one. */
    int fd;                 /* Most recently opened socket; owned by libcurl. */
    struct probe_http_result result; /* What the callbacks have observed of this request. */
    struct probe_reply reply;
    char error_detail[CURL_ERROR_SIZE];
};

static size_t receive_header(char *line, size_t item_size, size_t bytes, void *owner)
{
    struct probe_http_client *const http = owner;

    (void)item_size; /* libcurl always passes an item size of 1. */
    http->result.headers_too_long = !probe_reply_add_header(&http->reply, line, bytes);
    return http->result.headers_too_long ? 0 : bytes;
}

static size_t receive_body(char *chunk, size_t item_size, size_t bytes, void *owner)
{
    struct probe_http_client *const http = owner;

    (void)item_size;
    http->result.body_truncated = !probe_reply_add_body(&http->reply, chunk, bytes);
    return http->result.body_truncated ? 0 : bytes;
}

static int handle_dns_lookup_start(void *resolver, void *reserved, void *owner)
{
    struct probe_http_client *const http = owner;

    (void)resolver;
    (void)reserved;
    http->is_resolving = true;
    return 0;
}

/* libcurl calls this after the name lookup, once for each address that it tries. */
static curl_socket_t open_socket(void *owner, curlsocktype purpose, struct curl_sockaddr *address)
{
    struct probe_http_client *const http = owner;

    (void)purpose;
    http->is_resolving = false;
    http->is_new_connection = true;
    /*
     * The request was stopped during its name lookup, so do not connect. libcurl caches the
     * lookup's result.
     */
    if (http->has_abandoned_dns_lookup)
        return CURL_SOCKET_BAD;
    http->fd = socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
    http->result.out_of_sockets = http->fd < 0 && errno != EAFNOSUPPORT;
    return http->fd;
}

static enum probe_transfer_result classify_result(struct probe_http_client *http, int code)
{
    long error = 0;

    curl_easy_getinfo(http->easy, CURLINFO_OS_ERRNO, &error);
    http->result.curl_code = code;
    http->result.connect_errno = (int)error;
    http->result.has_headers = http->reply.header_bytes > 0;
    return probe_http_result_classify(&http->result);
}

/* Returns 0, or -ENOMEM with the list unchanged. */
static int add_header(struct curl_slist **headers, const char *line)
{
    struct curl_slist *const new_list = curl_slist_append(*headers, line);

    if (new_list == NULL)
        return -ENOMEM;
    *headers = new_list;
    return 0;
}

static void set_method(struct probe_http_client *http)
{
    /* CURLOPT_HTTPGET resets the options of a previous HEAD request. */
    curl_easy_setopt(http->easy, CURLOPT_HTTPGET, 1L);
    if (http->request.method == PROBE_METHOD_HEAD)
        curl_easy_setopt(http->easy, CURLOPT_NOBODY, 1L);
    curl_easy_setopt(http->easy, CURLOPT_CUSTOMREQUEST, http->request.write_method);
    if (http->request.write_method != NULL) {
        curl_easy_setopt(http->easy, CURLOPT_POSTFIELDSIZE, (long)http->request.body_bytes);
        curl_easy_setopt(http->easy, CURLOPT_POSTFIELDS, http->request.body);
    }
}

/* libcurl copies the strings. The copies are wiped when they are freed; see http/curl_loop.c. */
static CURLcode set_auth(struct probe_http_client *http)
{
    static const long curl_auth_schemes[] = {
        [PROBE_HTTP_AUTH_NONE] = (long)CURLAUTH_NONE,
        [PROBE_HTTP_AUTH_BASIC] = (long)CURLAUTH_BASIC,
        [PROBE_HTTP_AUTH_BEARER] = (long)CURLAUTH_BEARER,
    };
    const struct probe_http_request *const request = &http->request;
    const bool has_user = request->auth == PROBE_HTTP_AUTH_BASIC;
    CURL *const easy = http->easy;
    CURLcode code = curl_easy_setopt(easy, CURLOPT_HTTPAUTH, curl_auth_schemes[request->auth]);

    if (code == CURLE_OK)
        code = curl_easy_setopt(easy, CURLOPT_USERNAME, has_user ? request->user : NULL);
    if (code == CURLE_OK)
        code = curl_easy_setopt(easy, CURLOPT_PASSWORD, has_user ? request->password : NULL);
    if (code == CURLE_OK)
        code = curl_easy_setopt(easy, CURLOPT_XOAUTH2_BEARER,
                                request->auth == PROBE_HTTP_AUTH_BEARER ? request->token : NULL);
    return code;
}

static void set_tls_verification(struct probe_http_client *http)
{
    const bool should_verify = http->prober->params->tls_verify || http->request.force_tls_verify;

    curl_easy_setopt(http->easy, CURLOPT_SSL_VERIFYPEER, should_verify ? 1L : 0L);
    curl_easy_setopt(http->easy, CURLOPT_SSL_VERIFYHOST,
                     should_verify || http->request.is_third_party_server ? 2L : 0L);
}

/*
 * Sets the per-request options. Skips the work in the common case of one anonymous GET after
 * another.
 */
static int set_request_options(struct probe_http_client *http)
{
    const struct probe_http_request *const request = &http->request;
    const bool is_anonymous_get = request->auth == PROBE_HTTP_AUTH_NONE &&
                                  request->method == PROBE_METHOD_GET && !request->write_method &&
                                  !request->force_tls_verify && !request->is_third_party_server;

    if (http->connect_only || (is_anonymous_get && http->last_was_anonymous_get))
        return 0;
    http->last_was_anonymous_get = is_anonymous_get;
    if (probe_http_tls_use_client_cert(http->easy, http->prober->params,
                                       !request->is_third_party_server) < 0)
        return -ENOMEM;
    set_tls_verification(http);
    set_method(http);
    curl_easy_setopt(http->easy, CURLOPT_HTTPHEADER, http->headers);
    return set_auth(http) == CURLE_OK ? 0 : -ENOMEM;
}

static int prepare_s3_request(struct probe_http_client *http)
{
    const struct s3_config *const config = http->request.s3_config;
    struct err err;

    /*
     * Undo the previous request's CA settings first, because the registry's S3 configuration can
     * change between two attempts.
     */
    if (http->uses_s3_ca_settings &&
        probe_http_tls_reset_trusted_cas(http->easy, http->prober->params) < 0)
        return -ENOMEM;
    http->uses_s3_ca_settings = config->ca_file[0] != '\0' || config->ca_directory[0] != '\0';
    const int r =
        s3_prepare_request(http->easy, config, &http->request.s3_request, &http->s3_headers, &err);
    if (r < 0)
        strbuf_format_message(http->error_detail, sizeof(http->error_detail), "%s", err.text);
    return r;
}

static int prepare_request(struct probe_http_client *http)
{
    if (http->request.s3_config != NULL)
        return prepare_s3_request(http);
    /* libcurl reuses a connection only for requests with the same pin. */
    if (set_request_options(http) < 0 ||
        curl_easy_setopt(http->easy, CURLOPT_PINNEDPUBLICKEY, http->request.pinned_key) !=
            CURLE_OK ||
        curl_easy_setopt(http->easy, CURLOPT_URL, http->request.url) != CURLE_OK)
        return -ENOMEM;
    return 0;
}

static int start_transfer(struct probe_http_client *http, struct monotime now)
{
    int r;

    http->is_resolving = http->is_new_connection = false;
    http->result = (struct probe_http_result){.detail = http->error_detail};
    http->error_detail[0] = '\0';
    r = prepare_request(http);
    if (r == 0)
        r = probe_curl_loop_add_transfer(http->prober->curl_loop, http->easy, now);
    http->is_in_curl_loop = r == 0;
    return r;
}

static void handle_transfer_done(struct probe_curl_transfer *transfer, int code,
                                 struct monotime now)
{
    struct probe_http_client *const http = (struct probe_http_client *)transfer;
    const bool was_abandoned = http->has_abandoned_dns_lookup, was_queued = http->request_queued;
    enum probe_transfer_result result = classify_result(http, code);

    /*
     * Keep the libcurl handle of a successful tcp or redis connect registered until the request is
     * stopped, because its connection is usable only while it is registered.
     */
    if (!http->connect_only || was_abandoned || result != PROBE_TRANSFER_DONE) {
        probe_curl_loop_remove_transfer(http->prober->curl_loop, http->easy, now);
        http->is_in_curl_loop = false;
    }
    http->has_abandoned_dns_lookup = http->request_queued = false;
    if (was_abandoned && !was_queued)
        return;
    if (was_abandoned && result != PROBE_TRANSFER_DNS_ERROR) {
        if (start_transfer(http, now) == 0)
            return;
        result = PROBE_TRANSFER_LOCAL_ERROR;
    }
    http->on_done(http->prober, result, now);
}

static int build_headers(struct probe_http_client *http, const struct probe_params *params)
{
    char line[sizeof("Host: ") + PROBE_HOST_BYTES];

    if (params->avoids_notifications &&
        add_header(&http->headers, "If-None-Match: \"" EMPTY_IMAGE_DIGEST "\"") < 0)
        return -ENOMEM;
    /* Harbor's health API shares this client with the read of the manifest. */
    if (probe_params_reads_harbor_image(params) &&
        add_header(&http->headers, "Accept: application/json") < 0)
        return -ENOMEM;
    /*
     * Without these media types in the Accept header, a registry converts the manifest to an older
     * format or reports it as missing.
     */
    if (params->type == PROBE_TYPE_REGISTRY || probe_params_reads_harbor_image(params))
        return add_header(&http->headers,
                          "Accept: application/vnd.oci.image.index.v1+json, "
                          "application/vnd.oci.image.manifest.v1+json, "
                          "application/vnd.docker.distribution.manifest.list.v2+json, "
                          "application/vnd.docker.distribution.manifest.v2+json");
    if (params->type != PROBE_TYPE_HTTP || params->host_header[0] == '\0')
        return 0;
    (void)snprintf(line, sizeof(line), "Host: %s", params->host_header);
    return add_header(&http->headers, line);
}

static long connection_lifetime_s(const struct probe_http_client *http)
{
    const uintptr_t client_hash = (uintptr_t)http / sizeof(*http);

    return CONNECTION_LIFETIME_MIN_S +
           (long)(client_hash % (CONNECTION_LIFETIME_MAX_S - CONNECTION_LIFETIME_MIN_S + 1));
}

/*
 * Return values are ignored: each option only stores a number or a pointer, or copies a short
 * string.
 */
static void set_fixed_curl_options(struct probe_http_client *http)
{
    CURL *const easy = http->easy;

    curl_easy_setopt(easy, CURLOPT_PRIVATE, &http->transfer);
    curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, http->error_detail);
    /* Do not cache CAs, so that a renewed ca_file takes effect immediately. */
    curl_easy_setopt(easy, CURLOPT_CA_CACHE_TIMEOUT, 0L);
    /* Without this, stopping a request blocks until its name lookup ends (9.5 s observed). */
    curl_easy_setopt(easy, CURLOPT_QUICK_EXIT, 1L);
    curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(easy, CURLOPT_NOPROXY, "*");
    curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(easy, CURLOPT_FOLLOWLOCATION, 0L);
    curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, CURL_HTTP_VERSION_1_1);
    curl_easy_setopt(easy, CURLOPT_USERAGENT, "regha/" REGHA_VERSION);
    curl_easy_setopt(easy, CURLOPT_BUFFERSIZE, CURL_RECEIVE_BUFFER_BYTES);
    curl_easy_setopt(easy, CURLOPT_MAXLIFETIME_CONN, connection_lifetime_s(http));
    curl_easy_setopt(easy, CURLOPT_CONNECT_ONLY, http->connect_only ? 1L : 0L);
    /* No ALPN if the connection will not carry HTTP. */
    curl_easy_setopt(easy, CURLOPT_SSL_ENABLE_ALPN, http->connect_only ? 0L : 1L);
    curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, receive_header);
    curl_easy_setopt(easy, CURLOPT_HEADERDATA, http);
    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, receive_body);
    curl_easy_setopt(easy, CURLOPT_WRITEDATA, http);
    curl_easy_setopt(easy, CURLOPT_RESOLVER_START_FUNCTION, handle_dns_lookup_start);
    curl_easy_setopt(easy, CURLOPT_RESOLVER_START_DATA, http);
    curl_easy_setopt(easy, CURLOPT_OPENSOCKETFUNCTION, open_socket);
    curl_easy_setopt(easy, CURLOPT_OPENSOCKETDATA, http);
}

int probe_http_set_connect_to(struct probe_http_client *http, const char *entry)
{
    curl_slist_free_all(http->connect_to_list);
    http->connect_to_list = NULL;
    const int r = entry[0] != '\0' ? add_header(&http->connect_to_list, entry) : 0;
    curl_easy_setopt(http->easy, CURLOPT_CONNECT_TO, http->connect_to_list);
    return r;
}

static int set_curl_connect_to(struct probe_http_client *http, const struct probe_params *params)
{
    char text[PROBE_REQUEST_URL_BYTES] = "";

    if (params->type != PROBE_TYPE_TCP)
        probe_request_build_curl_connect_to(params, text);
    return text[0] != '\0' ? probe_http_set_connect_to(http, text) : 0;
}

/*
 * Returns true if the probe parses or searches the response body. Other probes need only its first
 * bytes.
 */
static bool needs_body_buffer(const struct probe_params *params)
{
    return params->type == PROBE_TYPE_HARBOR || params->test_image_pull ||
           params->bucket.write_key[0] != '\0' ||
           (params->type == PROBE_TYPE_HTTP && (params->expected.body_pattern[0] != '\0' ||
                                                params->expected.json_pointer[0] != '\0')) ||
           (params->type == PROBE_TYPE_REGISTRY && params->credential_name[0] != '\0');
}

static int init_reply_parser(struct probe_http_client *http, const struct probe_params *params)
{
    if (params->expected.header[0] != '\0')
        http->reply.expected_header = params->expected.header;
    if (!needs_body_buffer(params))
        return 0;
    /*
     * Allocate one byte more for a NUL. The sanitizers' regexec() wrapper reads up to a NUL even
     * though REG_STARTEND gives the length.
     */
    http->reply.body_buffer = calloc(1, BODY_BUFFER_BYTES + 1);
    http->reply.body_buffer_capacity_bytes = BODY_BUFFER_BYTES;
    return http->reply.body_buffer != NULL ? 0 : -ENOMEM;
}

int probe_http_new(struct probe_prober *prober, probe_http_done_fn *on_done,
                   struct probe_http_client **ret_http)
{
    const struct probe_params *const params = prober->params;
    struct probe_http_client *const http = calloc(1, sizeof(*http));

    if (http == NULL)
        return -ENOMEM;
    http->transfer.on_done = handle_transfer_done;
    http->prober = prober;
    http->on_done = on_done;
    http->connect_only = params->type == PROBE_TYPE_TCP || params->type == PROBE_TYPE_REDIS;
    http->easy = curl_easy_init();
    *ret_http = http; /* Returned even if setup fails below; the prober frees it. */
    if (http->easy == NULL)
        return -ENOMEM;
    set_fixed_curl_options(http);
    set_tls_verification(http);
    return probe_http_tls_setup(http->easy, params) < 0 || build_headers(http, params) < 0 ||
                   set_curl_connect_to(http, params) < 0 || init_reply_parser(http, params) < 0
               ? -ENOMEM
               : 0;
}

int probe_http_act_as_client(struct probe_http_client *http)
{
    struct probe_reply *const reply = &http->reply;

    curl_easy_setopt(http->easy, CURLOPT_FORBID_REUSE, 1L);
    curl_easy_setopt(http->easy, CURLOPT_DNS_CACHE_TIMEOUT, CLIENT_DNS_CACHE_S);
    curl_easy_setopt(http->easy, CURLOPT_ACCEPT_ENCODING, "gzip"); /* As every client in Go does. */
    free(reply->body_buffer);
    reply->body_buffer = malloc(CLIENT_BODY_BUFFER_BYTES);
    reply->body_buffer_capacity_bytes = CLIENT_BODY_BUFFER_BYTES;
    reply->location = calloc(1, PROBE_REDIRECT_URL_BYTES);
    reply->location_capacity_bytes = PROBE_REDIRECT_URL_BYTES;
    if (reply->body_buffer == NULL || reply->location == NULL)
        return -ENOMEM;
    return add_header(&http->headers, "Content-Type: application/octet-stream");
}

int probe_http_set_proxy(struct probe_http_client *http, const char *proxy)
{
    const char *const ca_file = http->prober->params->ca_file;

    if (curl_easy_setopt(http->easy, CURLOPT_PROXY, proxy != NULL ? proxy : "") != CURLE_OK ||
        curl_easy_setopt(http->easy, CURLOPT_NOPROXY, "") != CURLE_OK ||
        (ca_file[0] != '\0' &&
         curl_easy_setopt(http->easy, CURLOPT_PROXY_CAINFO, ca_file) != CURLE_OK))
        return -ENOMEM;
    return 0;
}

void probe_http_free(struct probe_http_client *http, struct monotime now)
{
    if (http == NULL)
        return;
    if (http->is_in_curl_loop)
        probe_curl_loop_remove_transfer(http->prober->curl_loop, http->easy, now);
    curl_easy_cleanup(http->easy);
    curl_slist_free_all(http->headers);
    curl_slist_free_all(http->s3_headers);
    curl_slist_free_all(http->connect_to_list);
    free(http->reply.body_buffer);
    free(http->reply.location);
    free(http);
}

int probe_http_start_request(struct probe_http_client *http,
                             const struct probe_http_request *request, struct monotime now)
{
    http->request = *request;
    probe_reply_clear(&http->reply);
    if (!http->has_abandoned_dns_lookup)
        return start_transfer(http, now);
    http->request_queued = true;
    return 0;
}

void probe_http_stop_request(struct probe_http_client *http, struct monotime now)
{
    http->request_queued = false;
    if (!http->is_in_curl_loop)
        return;
    if (http->is_resolving) {
        http->has_abandoned_dns_lookup = true;
        return;
    }
    probe_curl_loop_remove_transfer(http->prober->curl_loop, http->easy, now);
    http->is_in_curl_loop = false;
}

/* Checks the socket directly, because libcurl reports a connection only after the TLS handshake. */
static bool is_connected(const struct probe_http_client *http)
{
    struct sockaddr_storage peer;
    socklen_t bytes = sizeof(peer);

    return getpeername(http->fd, (struct sockaddr *)&peer, &bytes) == 0;
}

enum probe_transfer_stage probe_http_get_transfer_stage(const struct probe_http_client *http)
{
    curl_off_t handshake_us = 0;

    if (http->is_resolving)
        return PROBE_STAGE_DNS_LOOKUP;
    curl_easy_getinfo(http->easy, CURLINFO_APPCONNECT_TIME_T, &handshake_us);
    if (http->is_new_connection && !is_connected(http))
        return PROBE_STAGE_CONNECT;
    if (http->is_new_connection && handshake_us == 0 &&
        strncmp(http->request.url, "https:", 6) == 0)
        return PROBE_STAGE_TLS_HANDSHAKE;
    return http->reply.status >= 200 ? PROBE_STAGE_READ_BODY : PROBE_STAGE_AWAIT_RESPONSE;
}

const struct probe_reply *probe_http_get_reply(const struct probe_http_client *http)
{
    return &http->reply;
}

const char *probe_http_get_redirect_url(const struct probe_http_client *http)
{
    char *url = NULL;

    curl_easy_getinfo(http->easy, CURLINFO_REDIRECT_URL, &url);
    return url != NULL ? url : "";
}

struct address probe_http_get_server_address(const struct probe_http_client *http)
{
    struct address address;
    char *text = NULL;

    curl_easy_getinfo(http->easy, CURLINFO_PRIMARY_IP, &text);
    return text != NULL && address_parse(text, &address) == 0 ? address : (struct address){0};
}

char *probe_http_copy_chain(const struct probe_http_client *http)
{
    return probe_http_tls_copy_chain(http->easy);
}

void probe_http_wipe_body(struct probe_http_client *http)
{
    explicit_bzero(http->reply.body_prefix, http->reply.body_prefix_bytes);
    explicit_bzero(http->reply.body_buffer, http->reply.body_buffer_used_bytes);
}

const char *probe_http_get_error_detail(const struct probe_http_client *http)
{
    const char *const openssl_prefix = strstr(http->error_detail, "SSL routines::");

    return openssl_prefix != NULL ? strstr(openssl_prefix, "::") + 2 : http->error_detail;
}

void *probe_http_get_connection(struct probe_http_client *http)
{
    return http->easy;
}
