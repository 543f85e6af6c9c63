/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/system/http.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include <sodium.h>

#include "base/cleanup.h"
#include "base/digest.h"
#include "base/macro.h"
#include "base/monotime.h"
#include "base/net/http_client.h"
#include "base/net/s3_response.h"
#include "base/net/url.h"
#include "base/strbuf.h"
#include "supervisord/distribution/registry_endpoint.h"

#define REQUEST_TIMEOUT_S    20L
#define CONNECT_TIMEOUT_S    5L
#define UNAVAILABLE_ATTEMPTS 4
#define RETRY_TIMEOUT_NS     (30 * NS_PER_S)
#define TEST_OBJECT_BODY     "regha setup\n"
#define TEST_OBJECT_KEY      "regha/setup"
#define UNKNOWN_KEY          "regha-setup"

/*
 * Garage notices that a peer has restarted only when a request to it fails, and reconnects up to a
 * second later. The pauses between this many attempts take 3 to 6 s.
 */
#define S3_UNAVAILABLE_ATTEMPTS 8

/*
 * regha-setup pushes a minimal image for the health probes to pull. The image has no layers, and
 * its only blob is this empty configuration.
 */
#define PROBE_IMAGE_CONFIG "{}"
#define PROBE_CONFIG_DIGEST                                                                        \
    "sha256:44136fa355b3678a1146ad16f7e8649e94fb4fc21fe77e8310c060f61caaff8a"
#define BLOB_UPLOAD_PATH         "v2/regha/any/blobs/uploads/"
#define BLOB_CONTENT_TYPE_HEADER "Content-Type: application/octet-stream"
#define OCI_MANIFEST_TYPE        "application/vnd.oci.image.manifest.v1+json"
#define PROBE_MANIFEST_PATH      "v2/regha/any/manifests/latest"
#define OCI_INDEX_TYPE           "application/vnd.oci.image.index.v1+json"
#define PROBE_IMAGE_MANIFEST                                                                       \
    "{\"schemaVersion\":2,\"mediaType\":\"" OCI_MANIFEST_TYPE                                      \
    "\",\"layers\":[],\"config\":{\"size\":2,"                                                     \
    "\"mediaType\":\"application/vnd.oci.image.config.v1+json\",\"digest\":\"" PROBE_CONFIG_DIGEST \
    "\"}}"
#define ACCEPT_HEADER                                                                              \
    "Accept: " OCI_INDEX_TYPE ", application/vnd.oci.image.manifest.v1+json, "                     \
    "application/vnd.docker.distribution.manifest.list.v2+json, "                                  \
    "application/vnd.docker.distribution.manifest.v2+json"

/* At most one is set. */
struct login {
    const char *user_password, *token;
};

struct request {
    const struct setup_answers *answers;
    const char *method, *path, *body; /* `body` is NULL if there is none. */
    /*
     * The S3 request to sign, in which case `path` is used only in messages. NULL for an unsigned
     * request.
     */
    const struct s3_request *s3_request;
    const char *extra_header; /* Extra header; set only for registry requests. */
    struct login login;       /* For the registry. */
    bool ignores_host_name;   /* Verify the certificate's issuer, but not its names. */
};

/* The host in Location is ignored, because it is the registry's http.host, which may not resolve yet. */
static void copy_response(const struct http_client_response *response,
                          struct setup_http_response *reply)
{
    char location[896];

    reply->status = response->status;
    reply->retry_after_s = response->retry_after_s;
    if (response->body)
        memcpy(reply->body, response->body, response->body_bytes);
    (void)http_client_get_header(response, "Server", reply->server, sizeof(reply->server));
    (void)http_client_get_header(response, "Location", location, sizeof(location));
    const char *path = strstr(location, BLOB_UPLOAD_PATH);
    if (path)
        snprintf(reply->upload_path, sizeof(reply->upload_path), "%s%cdigest=" PROBE_CONFIG_DIGEST,
                 path, strchr(path, '?') ? '&' : '?');
}

/* The same settings that the registry will get from the generated config.yml. */
static void fill_s3_config(const struct setup_answers *answers, struct s3_config *config)
{
    *config = (struct s3_config){.object_acl = "private", .storage_class = "STANDARD"};
    snprintf(config->endpoint, sizeof(config->endpoint), "%s", answers->minio_url);
    snprintf(config->region, sizeof(config->region), "%s", answers->region);
    snprintf(config->bucket, sizeof(config->bucket), "%s", answers->bucket);
    snprintf(config->access_key, sizeof(config->access_key), "%s", answers->access_key);
    snprintf(config->secret_key, sizeof(config->secret_key), "%s", answers->secret_key);
    snprintf(config->ca_file, sizeof(config->ca_file), "%s", answers->storage_ca_path);
    config->skip_tls_verify = answers->skips_storage_verification;
}

static int send_request_once(const struct request *request, struct setup_http_response *ret_reply,
                             struct err *err)
{
    const struct setup_answers *answers = request->answers;
    CLEANUP(http_client_free_response) struct http_client_response response = {.body = NULL};
    struct s3_config config;
    char url[1536];
    struct http_client_request transfer = {
        .url = url,
        .method = request->method,
        .headers = {request->extra_header},
        .body = request->body,
        .user_password = request->login.user_password,
        .token = request->login.token,
        .ca_path = answers->storage_ca_path[0] != '\0' ? answers->storage_ca_path : NULL,
        .s3_request = request->s3_request,
        .s3_config = &config,
        .timeout_s = REQUEST_TIMEOUT_S,
        .connect_timeout_s = CONNECT_TIMEOUT_S,
        .response_bytes_max = sizeof(ret_reply->body) - 1,
        .truncates_response = true};

    *ret_reply = (struct setup_http_response){.status = 0};
    if (strbuf_format_exact(url, sizeof(url), "%s/%s", answers->minio_url, request->path) < 0)
        return err_set(err, ENAMETOOLONG, "the URL is too long");
    if (answers->skips_storage_verification)
        transfer.verification = HTTP_CLIENT_VERIFY_NOTHING;
    else if (request->ignores_host_name)
        transfer.verification = HTTP_CLIENT_VERIFY_ISSUER;
    fill_s3_config(answers, &config);
    const int r = http_client_send(&transfer, &response, err);
    explicit_bzero(&config, sizeof(config));
    copy_response(&response, ret_reply);
    if (r == 0 || response.result == CURLE_FAILED_INIT)
        return r;
    if (response.result == CURLE_PEER_FAILED_VERIFICATION)
        return err_set(
            err, EKEYREJECTED,
            "cannot verify the certificate of %s: %s; for a private CA, use --storage-ca FILE",
            answers->minio_url, err->text);
    return err_set(err, EHOSTUNREACH, "cannot connect to the storage at %s: %s", answers->minio_url,
                   err->text);
}

/* Repeats the request while the server is throttling or briefly unavailable. */
static int perform_request(const struct request *request, struct setup_http_response *ret_reply,
                           struct err *err)
{
    const unsigned unavailable_attempts =
        request->s3_request != NULL ? S3_UNAVAILABLE_ATTEMPTS : UNAVAILABLE_ATTEMPTS;
    int64_t waited_ns = 0;

    for (unsigned count = 1;; count++) {
        const int r = send_request_once(request, ret_reply, err);
        const bool may_be_transient = ret_reply->status == 503 && count < unavailable_attempts;

        if (r < 0 ||
            (!may_be_transient &&
             s3_response_get_limit(ret_reply->status, ret_reply->body) != S3_RESPONSE_THROTTLED))
            return r;
        const int64_t delay_ns =
            s3_response_get_retry_delay_ns(count, ret_reply->retry_after_s, randombytes_random());
        waited_ns += delay_ns;
        if (waited_ns > RETRY_TIMEOUT_NS)
            return err_set(err, EAGAIN, "%s is throttling requests (status %ld); try again later",
                           request->answers->minio_url, ret_reply->status);
        nanosleep(&(struct timespec){delay_ns / NS_PER_S, delay_ns % NS_PER_S}, NULL);
    }
}

/* Sets `err` to the reason why a signed request was refused. */
static int set_s3_error(const struct request *request, const struct setup_http_response *reply,
                        struct err *err)
{
    const struct setup_answers *answers = request->answers;

    if (s3_response_get_limit(reply->status, reply->body) == S3_RESPONSE_QUOTA_REACHED)
        return err_set(err, EDQUOT, "the quota of the bucket %s is reached; raise it or free space",
                       answers->bucket);
    /* Garage returns AccessDenied for the next three, so only its message shows the cause. */
    if (s3_response_has_code(reply->body, "SignatureDoesNotMatch") ||
        strstr(reply->body, "Invalid signature"))
        return err_set(err, EACCES, "the secret key is wrong for access key %s",
                       answers->access_key);
    if (s3_response_has_code(reply->body, "InvalidAccessKeyId") ||
        strstr(reply->body, "No such key:"))
        return err_set(err, EACCES, "the storage at %s has no access key %s", answers->minio_url,
                       answers->access_key);
    if (strstr(reply->body, "not allowed to create buckets"))
        return err_set(
            err, EACCES,
            "access key %s may not create the bucket %s; create it and allow the key to read and write",
            answers->access_key, answers->bucket);
    if (s3_response_has_code(reply->body, "AccessDenied"))
        return err_set(
            err, EACCES,
            "access key %s is denied %s %s; it needs read and write access to the bucket",
            answers->access_key, request->method, request->path);
    if (s3_response_has_code(reply->body, "RequestTimeTooSkewed"))
        return err_set(err, EACCES,
                       "the clocks of this host and the storage differ by more than 15 minutes");
    if (s3_response_has_code(reply->body, "AuthorizationHeaderMalformed"))
        return err_set(err, EACCES, "the storage's region is not %s; use --region",
                       answers->region);
    if (reply->status == 503)
        return err_set(err, EAGAIN,
                       "the storage at %s is not ready; check that enough of its nodes are running",
                       answers->minio_url);
    return err_set(err, EIO, "the storage at %s returned status %ld for %s %s", answers->minio_url,
                   reply->status, request->method, request->path);
}

int setup_http_negotiate_tls(struct setup_answers *answers, struct err *err)
{
    struct request request = {answers, "GET", .path = ""};
    struct setup_http_response reply;
    struct url url;
    int r = perform_request(&request, &reply, err);

    /* This is how a Go server responds to plain HTTP on its TLS port. */
    if (r == 0 && reply.status == 400 && strstr(reply.body, "HTTPS server") &&
        string_has_prefix(answers->minio_url, "http:")) {
        char *const rest = answers->minio_url + strlen("http");
        memmove(rest + 1, rest, sizeof(answers->minio_url) - sizeof("https"));
        *rest = 's';
        r = perform_request(&request, &reply, err);
    }
    if (r != -EKEYREJECTED || url_parse(answers->minio_url, &url) != URL_OK ||
        !registry_endpoint_is_loopback(url.host))
        return r;
    request.ignores_host_name = true;
    r = perform_request(&request, &reply, err);
    answers->skips_storage_verification = r == 0;
    return r;
}

int setup_http_get_unsigned(const struct setup_answers *answers, const char *path,
                            struct setup_http_response *ret_response, struct err *err)
{
    return perform_request(&(struct request){answers, "GET", .path = path}, ret_response, err);
}

static const struct s3_request list_objects = {"GET",
                                               .query = {{"list-type", "2"}, {"max-keys", "1"}}};

int setup_http_list_with_unknown_key(const struct setup_answers *answers,
                                     struct setup_http_response *ret_response, struct err *err)
{
    struct setup_answers copy = *answers;
    const struct request request = {&copy, list_objects.method, answers->bucket,
                                    .s3_request = &list_objects};

    explicit_bzero(copy.secret_key, sizeof(copy.secret_key));
    snprintf(copy.secret_key, sizeof(copy.secret_key), UNKNOWN_KEY);
    snprintf(copy.access_key, sizeof(copy.access_key), UNKNOWN_KEY);
    return perform_request(&request, ret_response, err);
}

int setup_http_check_bucket_access(const struct setup_answers *answers, struct err *err)
{
    char path[128];
    const struct request request = {answers, list_objects.method, path,
                                    .s3_request = &list_objects};
    struct setup_http_response reply;

    snprintf(path, sizeof(path), "%s?list-type=2&max-keys=1", answers->bucket);
    const int r = perform_request(&request, &reply, err);
    if (r < 0)
        return r;
    if (reply.status == 200 || s3_response_has_code(reply.body, "NoSuchBucket"))
        return reply.status == 200;
    return set_s3_error(&request, &reply, err);
}

/* Amazon S3 needs a LocationConstraint except in us-east-1, and Ceph rejects an Amazon region. */
int setup_http_create_bucket(const struct setup_answers *answers, struct err *err)
{
    char location[sizeof(answers->region) + 192];
    struct s3_request put_bucket = {.method = "PUT"};
    const struct request request = {answers, put_bucket.method, answers->bucket,
                                    .s3_request = &put_bucket};
    struct setup_http_response reply;

    snprintf(location, sizeof(location),
             "<CreateBucketConfiguration xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">"
             "<LocationConstraint>%s</LocationConstraint></CreateBucketConfiguration>",
             answers->region);
    if (answers->store.kind == STORE_KIND_AMAZON_S3 && strcmp(answers->region, "us-east-1") != 0)
        put_bucket.body = location;
    int r = perform_request(&request, &reply, err);
    /* A proxy may hide Amazon's name, and other stores have the same rule. */
    if (r == 0 && !put_bucket.body &&
        s3_response_has_code(reply.body, "IllegalLocationConstraintException")) {
        put_bucket.body = location;
        r = perform_request(&request, &reply, err);
    }
    if (r < 0 || reply.status == 200 || s3_response_has_code(reply.body, "BucketAlreadyOwnedByYou"))
        return r;
    return set_s3_error(&request, &reply, err);
}

int setup_http_check_bucket_writable(const struct setup_answers *answers, struct err *err)
{
    char path[128];
    const struct s3_request put_object = {"PUT", TEST_OBJECT_KEY, .body = TEST_OBJECT_BODY},
                            delete_object = {"DELETE", .object_key = TEST_OBJECT_KEY};
    const struct request put_request = {answers, put_object.method, path,
                                        .s3_request = &put_object};
    const struct request delete_request = {answers, delete_object.method, path,
                                           .s3_request = &delete_object};
    struct setup_http_response reply;

    snprintf(path, sizeof(path), "%s/" TEST_OBJECT_KEY, answers->bucket);
    int r = perform_request(&put_request, &reply, err);
    if (r == 0 && reply.status != 200)
        r = set_s3_error(&put_request, &reply, err);
    if (r == 0)
        r = perform_request(&delete_request, &reply, err);
    if (r == 0 && reply.status != 204)
        r = set_s3_error(&delete_request, &reply, err);
    return r;
}

/* Returns the status code of the response from the registry at `url`, or 0 if there was none. */
static long send_registry_request(const char *url, struct request request,
                                  struct setup_http_response *ret_reply)
{
    /* The certificate is not verified, because a password is sent only over loopback. */
    struct setup_answers answers = {.skips_storage_verification = true};
    struct err ignored_err;

    request.answers = &answers;
    if (strbuf_format_exact(answers.minio_url, sizeof(answers.minio_url), "%s", url) < 0)
        return 0;
    return perform_request(&request, ret_reply, &ignored_err) == 0 ? ret_reply->status : 0;
}

bool setup_http_is_registry_responding(const char *url)
{
    struct setup_http_response reply;

    return send_registry_request(
               url, (struct request){.method = "GET", .path = "v2/", .extra_header = ACCEPT_HEADER},
               &reply) > 0;
}

static bool push_image_config_blob(const char *url, struct login login)
{
    struct setup_http_response start_reply = {.status = 0}, finish_reply;
    const struct request start_request = {.method = "POST",
                                          .path = BLOB_UPLOAD_PATH,
                                          .body = "",
                                          .extra_header = BLOB_CONTENT_TYPE_HEADER,
                                          .login = login};
    const struct request finish_request = {.method = "PUT",
                                           .path = start_reply.upload_path,
                                           .body = PROBE_IMAGE_CONFIG,
                                           .extra_header = BLOB_CONTENT_TYPE_HEADER,
                                           .login = login};

    return send_registry_request(url, start_request, &start_reply) == 202 &&
           send_registry_request(url, finish_request, &finish_reply) == 201;
}

bool setup_http_push_probe_image(const char *url, const char *token, const char *user_password)
{
    const struct login login = {.user_password = user_password, .token = token};
    const struct request get_request = {.method = "GET",
                                        .path = PROBE_MANIFEST_PATH,
                                        .extra_header = ACCEPT_HEADER,
                                        .login = login};
    const struct request put_request = {.method = "PUT",
                                        .path = PROBE_MANIFEST_PATH,
                                        .body = PROBE_IMAGE_MANIFEST,
                                        .extra_header = "Content-Type: " OCI_MANIFEST_TYPE,
                                        .login = login};
    struct setup_http_response reply;

    return send_registry_request(url, get_request, &reply) == 200 ||
           (push_image_config_blob(url, login) &&
            send_registry_request(url, put_request, &reply) == 201);
}

bool setup_http_is_probe_blob(const char *key)
{
    static const char *const blobs[] = {PROBE_IMAGE_CONFIG, (PROBE_IMAGE_MANIFEST)};
    char digest[DIGEST_TEXT_BYTES];

    for (size_t i = 0; i < ARRAY_SIZE(blobs); i++) {
        digest_compute(blobs[i], strlen(blobs[i]), digest);
        if (strstr(key, digest))
            return true;
    }
    return false;
}

const char *setup_http_format_url(const struct registry_config_info *registry, const char *host,
                                  char url[SETUP_HTTP_URL_BYTES])
{
    snprintf(url, SETUP_HTTP_URL_BYTES, strchr(host, ':') ? "%s://[%s]:%u%s" : "%s://%s:%u%s",
             registry->uses_tls ? "https" : "http", host, registry->port, registry->url_prefix);
    return url;
}
