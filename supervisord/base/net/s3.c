/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/net/s3.h"

#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <openssl/md5.h>
#include <openssl/sha.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/cleanup.h"
#include "base/digest.h"
#include "base/net/ca_store.h"
#include "base/net/curl_options.h"
#include "base/net/proxy.h"
#include "base/net/url.h"
#include "base/strbuf.h"

#define SIGV4_ALGORITHM           "AWS4-HMAC-SHA256"
#define HEADERS_OR_PARAMETERS_MAX (S3_QUERY_PARAMETERS_MAX + 8)
#define HOST_BYTES                (S3_NAME_BYTES + S3_URL_BYTES)
/* Large enough for a presigned URL, which contains the percent-encoded session token. */
#define SCRATCH_BUFFER_BYTES (3 * S3_SESSION_TOKEN_BYTES + 8192)
#define DATE_LENGTH          8 /* Length of the date part of a timestamp, YYYYMMDD. */

/* The server address to which the requests for a bucket are sent. */
struct target {
    bool is_tls;
    char host[HOST_BYTES]; /* An IPv6 address includes its brackets. */
    char port[8];
    char path[S3_URL_BYTES]; /* Path of the endpoint URL, decoded, without a trailing slash. */
    bool has_bucket_in_host;
};

/* Headers or query parameters, sorted by name as SigV4 requires. */
struct fields {
    struct s3_parameter items[HEADERS_OR_PARAMETERS_MAX];
    size_t count;
};

/*
 * Working state while an S3 request is built. The strings in `headers` and `query` are not copied;
 * they belong to this struct, to `config` or to `request`.
 */
struct message {
    const struct s3_config *config;
    const struct s3_request *request;
    struct target target;
    struct fields headers, query;
    char authority[HOST_BYTES + 8];
    char timestamp[sizeof("YYYYMMDDTHHMMSSZ")];
    char credential_scope[S3_NAME_BYTES + 32];
    char credential[S3_CREDENTIAL_BYTES + S3_NAME_BYTES + 32];
    char expires_parameter[16];
    char payload_hash[DIGEST_TEXT_BYTES];
    char content_md5[sodium_base64_ENCODED_LEN(MD5_DIGEST_LENGTH, sodium_base64_VARIANT_ORIGINAL)];
    char extra_header_name[64];
    char signed_headers[512];
    char signature[DIGEST_TEXT_BYTES];
    /* Scratch buffer for the canonical request, then the URL, then each header line. */
    char scratch[SCRATCH_BUFFER_BYTES];
};

/* Resolving the S3 endpoint. */

static const char *get_aws_domain(const char *region)
{
    static const struct {
        const char *prefix, *domain;
    } aws_partitions[] = {
        {"cn-", "amazonaws.com.cn"},    {"us-iso-", "c2s.ic.gov"},
        {"us-isob-", "sc2s.sgov.gov"},  {"us-isof-", "csp.hci.ic.gov"},
        {"eu-isoe-", "cloud.adc-e.uk"}, {"", "amazonaws.com"},
    };
    size_t i = 0;

    while (strncmp(region, aws_partitions[i].prefix, strlen(aws_partitions[i].prefix)) != 0)
        i++;
    return aws_partitions[i].domain;
}

static void add_aws_host(struct strbuf *url, const struct s3_config *config)
{
    const bool is_global_endpoint =
        config->use_transfer_acceleration ||
        (strcmp(config->region, "us-east-1") == 0 && !config->use_dual_stack_endpoint &&
         !config->use_fips_endpoint);

    if (config->use_transfer_acceleration)
        strbuf_add(url, "s3-accelerate.");
    else
        strbuf_add(url, config->use_fips_endpoint ? "s3-fips." : "s3.");
    if (config->use_dual_stack_endpoint)
        strbuf_add(url, "dualstack.");
    if (!is_global_endpoint)
        strbuf_format(url, "%s.", config->region);
    strbuf_add(url, get_aws_domain(config->region));
}

static bool looks_like_ipv4_address(const char *name)
{
    int length = 0;

    (void)sscanf(name, "%*[0-9].%*[0-9].%*[0-9].%*[0-9]%n", &length);
    return length > 0 && name[length] == '\0';
}

/*
 * Whether the bucket name can be part of a host name; otherwise the AWS SDK uses path-style URLs.
 * With TLS the name must have no dot, which a wildcard certificate would not match.
 */
static bool is_dns_compatible_bucket(const char *bucket, bool is_tls)
{
    const size_t length = strlen(bucket);

    return length >= 3 && length <= 63 &&
           strspn(bucket, "abcdefghijklmnopqrstuvwxyz0123456789.-") == length &&
           !strchr(".-", bucket[0]) && !strchr(".-", bucket[length - 1]) &&
           !strstr(bucket, is_tls ? "." : "..") && !looks_like_ipv4_address(bucket);
}

static bool get_url_part(CURLU *url, CURLUPart part, unsigned flags, char *ret_value, size_t size)
{
    char *value = NULL;
    const bool is_copied = curl_url_get(url, part, &value, flags) == CURLUE_OK &&
                           strbuf_format_exact(ret_value, size, "%s", value) == 0;

    curl_free(value);
    return is_copied;
}

static bool parse_endpoint(const char *text, struct target *target)
{
    CURLU *const url = curl_url();
    char scheme[8];
    const bool is_valid =
        url && curl_url_set(url, CURLUPART_URL, text, 0) == CURLUE_OK &&
        get_url_part(url, CURLUPART_SCHEME, 0, scheme, sizeof(scheme)) &&
        get_url_part(url, CURLUPART_HOST, 0, target->host, S3_URL_BYTES) &&
        get_url_part(url, CURLUPART_PORT, CURLU_DEFAULT_PORT, target->port, sizeof(target->port)) &&
        get_url_part(url, CURLUPART_PATH, CURLU_URLDECODE, target->path, sizeof(target->path));

    curl_url_cleanup(url);
    if (!is_valid)
        return false;
    for (size_t i = strlen(target->path); i > 0 && target->path[i - 1] == '/'; i--)
        target->path[i - 1] = '\0';
    target->is_tls = strcmp(scheme, "https") == 0;
    return target->is_tls || strcmp(scheme, "http") == 0;
}

static int resolve_endpoint(const struct s3_config *config, struct target *target, struct err *err)
{
    char text[S3_URL_BYTES + 16];
    struct strbuf buf = strbuf_from_buffer(text, sizeof(text));

    if (!strstr(config->endpoint, "://"))
        strbuf_add(&buf, config->use_plain_http ? "http://" : "https://");
    if (config->endpoint[0])
        strbuf_add(&buf, config->endpoint);
    else
        add_aws_host(&buf, config);
    if (!parse_endpoint(text, target))
        return err_set(err, EINVAL, "the S3 endpoint is not a valid http or https URL");
    target->has_bucket_in_host =
        (config->use_virtual_hosted_style || config->use_transfer_acceleration) &&
        is_dns_compatible_bucket(config->bucket, target->is_tls);
    if (!target->has_bucket_in_host)
        return 0;
    /*
     * BUCKET.IP-ADDRESS is not a valid host. The AWS SDK does not fall back to path style in this
     * case, so the registry fails, too.
     */
    if (target->host[0] == '[' || looks_like_ipv4_address(target->host))
        return err_set(err, EINVAL,
                       "an S3 endpoint with an IP address needs forcepathstyle: true in the "
                       "registry's configuration");
    memcpy(text, target->host, S3_URL_BYTES);
    buf = strbuf_from_buffer(target->host, sizeof(target->host));
    strbuf_format(&buf, "%s.%s", config->bucket, text);
    return 0;
}

static const char *select_proxy(const struct s3_config *config, const struct target *target)
{
    const char *const proxy = target->is_tls ? config->https_proxy : config->http_proxy;

    return proxy[0] && !proxy_is_bypassed(config->no_proxy, target->host, target->port) ? proxy
                                                                                        : "";
}

bool s3_uses_proxy(const struct s3_config *config)
{
    struct target target;
    struct err ignored_err;

    return (config->http_proxy[0] || config->https_proxy[0]) &&
           resolve_endpoint(config, &target, &ignored_err) == 0 && select_proxy(config, &target)[0];
}

/* Collecting the headers and query parameters of an S3 request. */

/* Inserts a header or query parameter in sorted order. Does nothing if `value` is NULL. */
static void insert_sorted_field(struct fields *fields, const char *name, const char *value)
{
    size_t i = fields->count;

    if (!value)
        return;
    assert(i < HEADERS_OR_PARAMETERS_MAX);
    for (; i > 0 && strcmp(fields->items[i - 1].name, name) > 0; i--)
        fields->items[i] = fields->items[i - 1];
    fields->items[i] = (struct s3_parameter){name, value};
    fields->count++;
}

static const char *null_if_empty(const char *setting)
{
    return setting[0] ? setting : NULL;
}

static bool is_step_of_multipart_upload(const struct s3_request *request)
{
    for (size_t i = 0; i < S3_QUERY_PARAMETERS_MAX; i++)
        if (request->query[i].value && strcmp(request->query[i].name, "uploadId") == 0)
            return true;
    return false;
}

static size_t get_body_length(const struct s3_request *request)
{
    return request->body && request->body_bytes == 0 ? strlen(request->body) : request->body_bytes;
}

/* A body can be large, and libsodium does not use the processor's SHA instructions. */
static void hash_body(const struct s3_request *request, char ret_hex[DIGEST_TEXT_BYTES])
{
    uint8_t hash[SHA256_DIGEST_LENGTH];
    SHA256_CTX state;

    SHA256_Init(&state);
    SHA256_Update(&state, request->body ? request->body : "", get_body_length(request));
    SHA256_Final(hash, &state);
    sodium_bin2hex(ret_hex, DIGEST_TEXT_BYTES, hash, sizeof(hash));
}

/*
 * Adds the headers of a write request. A bucket policy can require each of them, and a bucket with
 * default retention requires Content-MD5.
 */
static void add_write_headers(struct message *message)
{
    const struct s3_config *const config = message->config;
    const char *const body = message->request->body ? message->request->body : "";
    struct fields *const headers = &message->headers;
    uint8_t md5[MD5_DIGEST_LENGTH];

    /* This is only a checksum. EVP_Digest() would refuse MD5 in FIPS mode. */
    MD5((const uint8_t *)body, get_body_length(message->request), md5);
    md5[0] ^= message->request->is_dry_run_write;
    sodium_bin2base64(message->content_md5, sizeof(message->content_md5), md5, sizeof(md5),
                      sodium_base64_VARIANT_ORIGINAL);
    if (message->request->copy_source)
        insert_sorted_field(headers, "x-amz-copy-source", message->request->copy_source);
    else
        insert_sorted_field(headers, "content-md5", message->content_md5);
    insert_sorted_field(headers, "content-type", "application/octet-stream");
    /* Amazon S3 accepts the object's properties only in the request that starts an upload. */
    if (!message->request->object_key || is_step_of_multipart_upload(message->request))
        return;
    insert_sorted_field(headers, "x-amz-acl", null_if_empty(config->object_acl));
    if (config->server_side_encryption)
        insert_sorted_field(headers, "x-amz-server-side-encryption",
                            config->kms_key_id[0] ? "aws:kms" : "AES256");
    insert_sorted_field(headers, "x-amz-server-side-encryption-aws-kms-key-id",
                        null_if_empty(config->kms_key_id));
    if (strcmp(config->storage_class, "NONE") != 0)
        insert_sorted_field(headers, "x-amz-storage-class", null_if_empty(config->storage_class));
}

static void add_extra_header(struct message *message, const char *line)
{
    const size_t length = strcspn(line, ":");

    assert(length < sizeof(message->extra_header_name) && line[length] == ':');
    for (size_t i = 0; i < length; i++)
        message->extra_header_name[i] = (char)tolower((unsigned char)line[i]);
    insert_sorted_field(&message->headers, message->extra_header_name, line + length + 1);
}

static bool has_body(const struct s3_request *request)
{
    return request->body || strcmp(request->method, "PUT") == 0;
}

static void set_credential_scope(struct message *message)
{
    const time_t now =
        message->request->signing_time_s ? (time_t)message->request->signing_time_s : time(NULL);
    struct tm utc = {0};

    gmtime_r(&now, &utc);
    strftime(message->timestamp, sizeof(message->timestamp), "%Y%m%dT%H%M%SZ", &utc);
    snprintf(message->credential_scope, sizeof(message->credential_scope),
             "%.*s/%s/s3/aws4_request", DATE_LENGTH, message->timestamp, message->config->region);
    snprintf(message->credential, sizeof(message->credential), "%s/%s", message->config->access_key,
             message->credential_scope);
}

static void collect_headers(struct message *message)
{
    const struct s3_request *const request = message->request;
    const struct target *const target = &message->target;
    struct fields *const headers = &message->headers;
    struct strbuf buf = strbuf_from_buffer(message->authority, sizeof(message->authority));

    strbuf_add(&buf, target->host);
    if (strcmp(target->port, target->is_tls ? "443" : "80") != 0)
        strbuf_format(&buf, ":%s", target->port);
    insert_sorted_field(headers, "host", message->authority);
    if (has_body(request))
        add_write_headers(message);
    if (request->extra_header && request->extra_header[0])
        add_extra_header(message, request->extra_header);
    if (request->presigned_lifetime_s == 0) {
        hash_body(request, message->payload_hash);
        insert_sorted_field(headers, "x-amz-content-sha256", message->payload_hash);
        insert_sorted_field(headers, "x-amz-date", message->timestamp);
        insert_sorted_field(headers, "x-amz-security-token",
                            null_if_empty(message->config->session_token));
    }
    buf = strbuf_from_buffer(message->signed_headers, sizeof(message->signed_headers));
    for (size_t i = 0; i < headers->count; i++)
        strbuf_format(&buf, "%s%s", i > 0 ? ";" : "", headers->items[i].name);
}

static void collect_query_parameters(struct message *message)
{
    const struct s3_request *const request = message->request;
    struct fields *const query = &message->query;

    for (size_t i = 0; i < S3_QUERY_PARAMETERS_MAX; i++)
        insert_sorted_field(query, request->query[i].name, request->query[i].value);
    if (request->presigned_lifetime_s == 0)
        return;
    snprintf(message->expires_parameter, sizeof(message->expires_parameter), "%u",
             request->presigned_lifetime_s);
    insert_sorted_field(query, "X-Amz-Algorithm", SIGV4_ALGORITHM);
    insert_sorted_field(query, "X-Amz-Credential", message->credential);
    insert_sorted_field(query, "X-Amz-Date", message->timestamp);
    insert_sorted_field(query, "X-Amz-Expires", message->expires_parameter);
    insert_sorted_field(query, "X-Amz-Security-Token",
                        null_if_empty(message->config->session_token));
    insert_sorted_field(query, "X-Amz-SignedHeaders", message->signed_headers);
}

/* Rejects line breaks in header values, because they would inject additional headers. */
static int validate_headers(const struct message *message, struct err *err)
{
    if (strpbrk(message->credential, "\r\n"))
        return err_set(err, EINVAL, "the S3 access key or region contains a line break");
    for (size_t i = 0; i < message->headers.count; i++)
        if (strpbrk(message->headers.items[i].value, "\r\n"))
            return err_set(err, EINVAL, "the value for the S3 header %s contains a line break",
                           message->headers.items[i].name);
    return 0;
}

/*
 * Canonical SigV4 encoding of the path, query and headers. The request is sent in the same
 * encoding.
 */

static void add_percent_encoded(struct strbuf *buf, const char *string, const char *safe_chars)
{
    strbuf_add_percent_encoded(buf, string, strlen(string), safe_chars);
}

static void append_encoded_path(struct strbuf *buf, const struct message *message)
{
    const char *const key = message->request->object_key;
    const size_t start = buf->length;

    add_percent_encoded(buf, message->target.path, "/");
    if (!message->target.has_bucket_in_host) {
        strbuf_add(buf, "/");
        add_percent_encoded(buf, message->config->bucket, "");
    }
    if (key || buf->length == start)
        strbuf_add(buf, "/");
    add_percent_encoded(buf, key ? key : "", "/");
}

static void append_encoded_query(struct strbuf *buf, const struct fields *query)
{
    for (size_t i = 0; i < query->count; i++) {
        strbuf_add(buf, i > 0 ? "&" : "");
        add_percent_encoded(buf, query->items[i].name, "");
        strbuf_add(buf, "=");
        add_percent_encoded(buf, query->items[i].value, "");
    }
}

/* Appends a header value, trimmed and with consecutive spaces collapsed to one. */
static void append_header_value(struct strbuf *buf, const char *value)
{
    for (value += strspn(value, " \t"); *value;) {
        const size_t length = strcspn(value, " \t");

        strbuf_add_bytes(buf, value, length);
        value += length + strspn(value + length, " \t");
        strbuf_add(buf, *value ? " " : "");
    }
}

/* Computing the SigV4 signature. */

/* Replaces `key` with HMAC-SHA256(key, data) and returns its new length. */
static size_t replace_key_with_hmac(unsigned char *key, size_t key_length, const char *data,
                                    size_t length)
{
    crypto_auth_hmacsha256_state state;

    crypto_auth_hmacsha256_init(&state, key, key_length);
    crypto_auth_hmacsha256_update(&state, (const unsigned char *)data, length);
    crypto_auth_hmacsha256_final(&state, key);
    explicit_bzero(&state, sizeof(state));
    return crypto_auth_hmacsha256_BYTES;
}

static void compute_signature(struct message *message, const char *request_hash)
{
    const struct s3_config *const config = message->config;
    const char *const hmac_inputs[] = {config->region, "s3", "aws4_request", message->scratch,
                                       NULL};
    unsigned char key[sizeof("AWS4") + S3_CREDENTIAL_BYTES];
    size_t length = (size_t)snprintf((char *)key, sizeof(key), "AWS4%s", config->secret_key);

    snprintf(message->scratch, sizeof(message->scratch), SIGV4_ALGORITHM "\n%s\n%s\n%s",
             message->timestamp, message->credential_scope, request_hash);
    length = replace_key_with_hmac(key, length, message->timestamp, DATE_LENGTH);
    for (size_t i = 0; hmac_inputs[i]; i++)
        length = replace_key_with_hmac(key, length, hmac_inputs[i], strlen(hmac_inputs[i]));
    sodium_bin2hex(message->signature, sizeof(message->signature), key, length);
    explicit_bzero(key, sizeof(key));
}

static int sign_request(struct message *message, struct err *err)
{
    char hash[DIGEST_TEXT_BYTES];
    struct strbuf buf = strbuf_from_buffer(message->scratch, sizeof(message->scratch));

    strbuf_format(&buf, "%s\n", message->request->method);
    append_encoded_path(&buf, message);
    strbuf_add(&buf, "\n");
    append_encoded_query(&buf, &message->query);
    for (size_t i = 0; i < message->headers.count; i++) {
        strbuf_format(&buf, "\n%s:", message->headers.items[i].name);
        append_header_value(&buf, message->headers.items[i].value);
    }
    strbuf_format(&buf, "\n\n%s\n%s", message->signed_headers,
                  message->request->presigned_lifetime_s ? "UNSIGNED-PAYLOAD"
                                                         : message->payload_hash);
    /*
     * This one size check also covers the URL and the header lines, which are built later in the
     * same buffer. None of them is longer than the canonical request plus the signature.
     */
    if (buf.length + sizeof(message->signature) + sizeof("https://?&X-Amz-Signature=") > buf.size)
        return err_set(err, E2BIG, "the S3 request is too long");
    digest_compute(buf.data, buf.length, hash);
    compute_signature(message, hash);
    return 0;
}

/*
 * Configuring the libcurl handle. Handles are reused, so every option that depends on the request
 * is always set.
 */

static bool set_url(CURL *easy, struct message *message)
{
    struct strbuf buf = strbuf_from_buffer(message->scratch, sizeof(message->scratch));

    strbuf_format(&buf, "%s://%s", message->target.is_tls ? "https" : "http", message->authority);
    append_encoded_path(&buf, message);
    strbuf_add(&buf, message->query.count > 0 ? "?" : "");
    append_encoded_query(&buf, &message->query);
    if (message->request->presigned_lifetime_s)
        strbuf_format(&buf, "&X-Amz-Signature=%s", message->signature);
    /* Do not normalize the path: "a/../b" is a valid object key. */
    curl_easy_setopt(easy, CURLOPT_PATH_AS_IS, 1L);
    return curl_easy_setopt(easy, CURLOPT_URL, buf.data) == CURLE_OK;
}

static bool append_header_line(struct curl_slist **headers, const char *line)
{
    struct curl_slist *const new_list = curl_slist_append(*headers, line);

    if (new_list)
        *headers = new_list;
    return new_list;
}

static bool set_headers(CURL *easy, struct message *message, struct curl_slist **headers)
{
    struct strbuf buf;

    curl_easy_setopt(easy, CURLOPT_HTTPHEADER, NULL);
    curl_slist_free_all(*headers);
    *headers = NULL;
    for (size_t i = 0; i < message->headers.count; i++) {
        buf = strbuf_from_buffer(message->scratch, sizeof(message->scratch));
        strbuf_format(&buf, "%s: ", message->headers.items[i].name);
        append_header_value(&buf, message->headers.items[i].value);
        if (!append_header_line(headers, buf.data))
            return false;
    }
    snprintf(message->scratch, sizeof(message->scratch),
             "Authorization: " SIGV4_ALGORITHM " Credential=%s, SignedHeaders=%s, Signature=%s",
             message->credential, message->signed_headers, message->signature);
    return (message->request->presigned_lifetime_s ||
            append_header_line(headers, message->scratch)) &&
           curl_easy_setopt(easy, CURLOPT_HTTPHEADER, *headers) == CURLE_OK;
}

static bool set_method(CURL *easy, const struct s3_request *request)
{
    const char *const body = request->body ? request->body : "";

    curl_easy_setopt(easy, CURLOPT_HTTPGET, 1L);
    if (strcmp(request->method, "HEAD") == 0)
        curl_easy_setopt(easy, CURLOPT_NOBODY, 1L);
    if (has_body(request)) {
        curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE, (long)get_body_length(request));
        curl_easy_setopt(easy, CURLOPT_POSTFIELDS, body);
    }
    return curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, request->method) == CURLE_OK;
}

static bool has_scheme(const struct url_parts *url, const char *scheme)
{
    return url->scheme.length == strlen(scheme) &&
           strncasecmp(url->scheme.start, scheme, url->scheme.length) == 0;
}

/*
 * Checks a proxy URL. An '@' after the host part is rejected, because it indicates a password with
 * an unescaped '/', '?' or '#'.
 */
static int validate_proxy(const char *proxy, struct err *err)
{
    const struct url_parts url = url_split(proxy);

    if (!proxy[0] || (url.unbracketed_host.length > 0 && !strchr(url.path_and_query, '@') &&
                      (url.port.length == 0 || url_parse_port(url.port.start, url.port.length))))
        return 0;
    return err_set(err, EINVAL,
                   "the registry's HTTP_PROXY or HTTPS_PROXY is not a valid URL; percent-encode "
                   "special characters in the password");
}

/*
 * Sets the proxy. Its credentials are passed separately, because libcurl prints the proxy URL in
 * error messages and, unlike the registry, rejects an '@' in the password. CURLOPT_PROXY and
 * CURLOPT_NOPROXY are always set, even to "", so that libcurl ignores this process's own proxy
 * variables.
 */
static bool set_proxy(CURL *easy, const char *proxy)
{
    const struct url_parts url = url_split(proxy);
    const bool is_socks = has_scheme(&url, "socks5") || has_scheme(&url, "socks5h");
    const bool is_tls = has_scheme(&url, "https");
    const long http_port = is_tls ? 443L : 80L;
    const int user_length = url.has_user ? (int)(url.host.start - url.authority.start) - 1 : 0;
    char server[S3_URL_BYTES], credentials[S3_URL_BYTES];

    snprintf(server, sizeof(server), "%s%.*s", is_tls ? "https://" : "",
             (int)(url.path_and_query - url.host.start), url.host.start);
    snprintf(credentials, sizeof(credentials), "%.*s", user_length, url.authority.start);
    /*
     * Behave like Go's HTTP client, which the registry uses: the same default proxy ports, and a
     * SOCKS proxy resolves host names.
     */
    curl_easy_setopt(easy, CURLOPT_PROXYPORT, is_socks ? 1080L : http_port);
    curl_easy_setopt(easy, CURLOPT_PROXYTYPE,
                     (long)(is_socks ? CURLPROXY_SOCKS5_HOSTNAME : CURLPROXY_HTTP));
    curl_easy_setopt(easy, CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
    const bool is_proxy_set =
        curl_easy_setopt(easy, CURLOPT_NOPROXY, "") == CURLE_OK &&
        curl_easy_setopt(easy, CURLOPT_PROXY, server) == CURLE_OK &&
        curl_easy_setopt(easy, CURLOPT_PROXYUSERPWD, url.has_user ? credentials : NULL) == CURLE_OK;
    explicit_bzero(credentials, sizeof(credentials));
    return is_proxy_set;
}

/*
 * Sets the directories with trusted CAs. If only SSL_CERT_DIR is set, the registry also trusts the
 * system's CAs, so the system's CA directory is appended.
 */
static void set_ca_directory(CURL *easy, const struct s3_config *config)
{
    const char *const system_ca_dir = ca_store_find().directory;
    char directories[2 * S3_PATH_BYTES];
    struct strbuf buf = strbuf_from_buffer(directories, sizeof(directories));

    strbuf_add(&buf, config->ca_directory);
    if (system_ca_dir && !config->ca_file[0])
        strbuf_format(&buf, ":%s", system_ca_dir);
    curl_easy_setopt(easy, CURLOPT_CAPATH, directories);
    curl_easy_setopt(easy, CURLOPT_PROXY_CAPATH, directories);
}

static void set_tls_verification(CURL *easy, const struct s3_config *config)
{
    curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, config->skip_tls_verify ? 0L : 1L);
    curl_easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, config->skip_tls_verify ? 0L : 2L);
    curl_easy_setopt(easy, CURLOPT_PROXY_SSL_VERIFYPEER, config->skip_tls_verify ? 0L : 1L);
    curl_easy_setopt(easy, CURLOPT_PROXY_SSL_VERIFYHOST, config->skip_tls_verify ? 0L : 2L);
    if (config->ca_file[0]) {
        curl_easy_setopt(easy, CURLOPT_CAINFO, config->ca_file);
        curl_easy_setopt(easy, CURLOPT_PROXY_CAINFO, config->ca_file);
    }
    if (config->ca_directory[0])
        set_ca_directory(easy, config);
}

static void wipe_message(struct message *message)
{
    explicit_bzero(message, sizeof(*message));
}

int s3_prepare_request(void *easy, const struct s3_config *config, const struct s3_request *request,
                       struct curl_slist **headers, struct err *err)
{
    CLEANUP(wipe_message) struct message message = {.config = config, .request = request};
    int r = resolve_endpoint(config, &message.target, err);

    if (r < 0)
        return r;
    set_credential_scope(&message);
    collect_headers(&message);
    collect_query_parameters(&message);
    r = validate_headers(&message, err);
    if (r == 0)
        r = validate_proxy(select_proxy(config, &message.target), err);
    if (r == 0)
        r = sign_request(&message, err);
    if (r < 0)
        return r;
    set_tls_verification(easy, config);
    if (!set_url(easy, &message) || !set_headers(easy, &message, headers) ||
        !set_method(easy, request) || !set_proxy(easy, select_proxy(config, &message.target)))
        return err_set(err, ENOMEM, "out of memory");
    return 0;
}

bool s3_is_etag_of(const char *etag, const char *content)
{
    uint8_t md5[MD5_DIGEST_LENGTH];
    char hex[2 * MD5_DIGEST_LENGTH + 1];

    MD5((const uint8_t *)content, strlen(content), md5);
    /* Stores differ in how they quote an ETag. */
    return strstr(etag, sodium_bin2hex(hex, sizeof(hex), md5, sizeof(md5))) != NULL;
}
