/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/setup/setup_store.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/curl_options.h"

#define PATIENCE_S    20L
#define CONNECT_S     5L
#define BODY          "regha setup\n"
#define BODY_SHA256   "9105373f805bec6f4738581532f046744340102f04087813b48b8ae517f8fa59"
#define EMPTY_SHA256  "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
#define OBJECT        "regha/setup"
#define HEADER_SHA256 "x-amz-content-sha256: "

/* The smallest image with a blob for probes that pull: no layers, an empty configuration. */
#define CONFIG        "{}"
#define CONFIG_DIGEST "sha256:44136fa355b3678a1146ad16f7e8649e94fb4fc21fe77e8310c060f61caaff8a"
#define UPLOAD_PATH   "v2/regha/any/blobs/uploads/"
#define BLOB_HEADER   "Content-Type: application/octet-stream"
#define IMAGE_TYPE    "application/vnd.oci.image.manifest.v1+json"
#define IMAGE_PATH    "v2/regha/any/manifests/latest"
#define INDEX_TYPE    "application/vnd.oci.image.index.v1+json"
#define IMAGE                                                                                      \
    "{\"schemaVersion\":2,\"mediaType\":\"" IMAGE_TYPE "\",\"layers\":[],\"config\":{\"size\":2,"  \
    "\"mediaType\":\"application/vnd.oci.image.config.v1+json\",\"digest\":\"" CONFIG_DIGEST       \
    "\"}}"
#define ACCEPT                                                                                     \
    "Accept: " INDEX_TYPE ", application/vnd.oci.image.manifest.v1+json, "                         \
    "application/vnd.docker.distribution.manifest.list.v2+json, "                                  \
    "application/vnd.docker.distribution.manifest.v2+json"

struct request {
    const struct setup_answers *answers;
    const char *method, *path, *body; /* body NULL: none */
    bool is_signed;                   /* for MinIO; else it is a registry's, or for everybody */
    const char *header;               /* of a registry's */
};

struct reply {
    long status;
    size_t used_bytes;
    char body[4096];
    char upload[1024]; /* the path in Location, with the digest that ends the upload; "": none */
};

/* Only the path counts: its host is http.host, which may have no address yet. */
static size_t receive_header(const char *bytes, size_t size, size_t count, void *owner)
{
    struct reply *reply = owner;
    char line[896];

    snprintf(line, sizeof(line), "%.*s", (int)(size * count), bytes);
    line[strcspn(line, "\r\n")] = '\0';
    const char *path = strstr(line, UPLOAD_PATH);
    if (path && strncasecmp(line, "Location:", strlen("Location:")) == 0)
        snprintf(reply->upload, sizeof(reply->upload), "%s%cdigest=" CONFIG_DIGEST, path,
                 strchr(path, '?') ? '&' : '?');
    return size * count;
}

static size_t receive(const char *bytes, size_t size, size_t count, void *owner)
{
    struct reply *reply = owner;
    const size_t room = sizeof(reply->body) - 1 - reply->used_bytes;
    const size_t taken = size * count < room ? size * count : room;

    memcpy(reply->body + reply->used_bytes, bytes, taken);
    reply->used_bytes += taken;
    return size * count;
}

/* S3 wants the hash of the body in a header, also where there is none. */
static struct curl_slist *headers_of(const struct request *request)
{
    const char *const hash = request->body ? HEADER_SHA256 BODY_SHA256 : HEADER_SHA256 EMPTY_SHA256;

    return curl_slist_append(NULL, request->header ? request->header : hash);
}

/* The keys go to libcurl as options of the request: none is ever on a command line. */
static void sign(CURL *easy, const struct setup_answers *answers)
{
    char provider[64];

    snprintf(provider, sizeof(provider), "aws:amz:%s:s3", answers->region);
    curl_easy_setopt(easy, CURLOPT_AWS_SIGV4, provider);
    curl_easy_setopt(easy, CURLOPT_USERNAME, answers->access_key);
    curl_easy_setopt(easy, CURLOPT_PASSWORD, answers->secret_key);
}

static void choose(CURL *easy, const struct request *request)
{
    if (strcmp(request->method, "PUT") == 0 || request->body) {
        const char *body = request->body ? request->body : "";
        curl_easy_setopt(easy, CURLOPT_POST, 1L);
        curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE, (long)strlen(body));
        curl_easy_setopt(easy, CURLOPT_POSTFIELDS, body);
    }
    curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, request->method);
    curl_easy_setopt(easy, CURLOPT_NOPROXY, "*");
    curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT, CONNECT_S);
    curl_easy_setopt(easy, CURLOPT_TIMEOUT, PATIENCE_S);
    curl_easy_setopt(easy, CURLOPT_USERAGENT, "regha/" REGHA_VERSION);
    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, receive);
    curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, receive_header);
}

static int ask(const struct request *request, struct reply *ret_reply, struct err *err)
{
    const char *endpoint = request->answers->endpoint;
    char url[1536], detail[CURL_ERROR_SIZE] = "";
    CURL *easy = curl_easy_init();
    struct curl_slist *headers = headers_of(request);

    *ret_reply = (struct reply){.status = 0};
    snprintf(url, sizeof(url), "%s/%s", endpoint, request->path);
    CURLcode code = CURLE_OUT_OF_MEMORY;
    if (easy && headers) {
        choose(easy, request);
        if (request->is_signed)
            sign(easy, request->answers);
        if (request->header) { /* no secret is sent */
            curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, 0L);
            curl_easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, 0L);
        }
        curl_easy_setopt(easy, CURLOPT_HTTPHEADER, headers);
        curl_easy_setopt(easy, CURLOPT_WRITEDATA, ret_reply);
        curl_easy_setopt(easy, CURLOPT_HEADERDATA, ret_reply);
        curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, detail);
        curl_easy_setopt(easy, CURLOPT_URL, url);
        code = curl_easy_perform(easy);
        curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &ret_reply->status);
    }
    curl_slist_free_all(headers);
    curl_easy_cleanup(easy);
    if (code == CURLE_OK)
        return 0;
    return err_set(err, EHOSTUNREACH, "no MinIO answers at %s: %.120s", endpoint,
                   detail[0] ? detail : curl_easy_strerror(code));
}

static bool has_code(const struct reply *reply, const char *code)
{
    const char *at = strstr(reply->body, "<Code>");

    return at && strncmp(at + 6, code, strlen(code)) == 0 && at[6 + strlen(code)] == '<';
}

/* Why a signed request was refused. */
static int explain(const struct request *request, const struct reply *reply, struct err *err)
{
    const struct setup_answers *answers = request->answers;

    if (has_code(reply, "SignatureDoesNotMatch"))
        return err_set(err, EACCES, "the secret key is wrong: it is not that of access key %s",
                       answers->access_key);
    if (has_code(reply, "InvalidAccessKeyId"))
        return err_set(err, EACCES, "MinIO at %s knows no access key %s", answers->endpoint,
                       answers->access_key);
    if (has_code(reply, "AccessDenied"))
        return err_set(err, EACCES,
                       "access key %s may not do this in MinIO: %s of %s; it needs a policy as "
                       "readwrite for the bucket",
                       answers->access_key, request->method, request->path);
    if (has_code(reply, "RequestTimeTooSkewed"))
        return err_set(
            err, EACCES,
            "the clocks of this host and of MinIO differ by more than 15 minutes: set them");
    if (has_code(reply, "AuthorizationHeaderMalformed"))
        return err_set(err, EACCES, "MinIO has another region than %s: say it with --region",
                       answers->region);
    if (reply->status == 503)
        return err_set(
            err, EAGAIN,
            "MinIO at %s is there and cannot serve yet: are enough of its nodes started?",
            answers->endpoint);
    return err_set(err, EIO, "MinIO at %s answers %s of %s with status %ld", answers->endpoint,
                   request->method, request->path, reply->status);
}

int setup_store_find(const struct setup_answers *answers, struct err *err)
{
    const struct request request = {answers, "GET", "minio/health/live", NULL, false, NULL};
    struct reply reply;
    const int failed = ask(&request, &reply, err);

    if (failed < 0 || reply.status == 200)
        return failed;
    return err_set(err, EPROTO,
                   "the server at %s is no MinIO, or not its API's port: status %ld for "
                   "/minio/health/live",
                   answers->endpoint, reply.status);
}

int setup_store_read(const struct setup_answers *answers, struct err *err)
{
    char path[128];
    const struct request request = {answers, "GET", path, NULL, true, NULL};
    struct reply reply;

    snprintf(path, sizeof(path), "%s?list-type=2&max-keys=1", answers->bucket);
    const int failed = ask(&request, &reply, err);
    if (failed < 0)
        return failed;
    if (reply.status == 200 || has_code(&reply, "NoSuchBucket"))
        return reply.status == 200;
    return explain(&request, &reply, err);
}

int setup_store_make_bucket(const struct setup_answers *answers, struct err *err)
{
    const struct request request = {answers, "PUT", answers->bucket, NULL, true, NULL};
    struct reply reply;
    const int failed = ask(&request, &reply, err);

    if (failed < 0 || reply.status == 200 || has_code(&reply, "BucketAlreadyOwnedByYou"))
        return failed;
    return explain(&request, &reply, err);
}

int setup_store_write(const struct setup_answers *answers, struct err *err)
{
    char path[128];
    const struct request write = {answers, "PUT", path, BODY, true, NULL};
    const struct request removal = {answers, "DELETE", path, NULL, true, NULL};
    struct reply reply;

    snprintf(path, sizeof(path), "%s/" OBJECT, answers->bucket);
    int failed = ask(&write, &reply, err);
    if (failed == 0 && reply.status != 200)
        failed = explain(&write, &reply, err);
    if (failed == 0)
        failed = ask(&removal, &reply, err);
    if (failed == 0 && reply.status != 204)
        failed = explain(&removal, &reply, err);
    return failed;
}

/* The status of the answer of the registry at `url`; 0: none came. */
static long ask_registry(const char *url, struct request request, struct reply *ret_reply)
{
    struct setup_answers answers = {.node_count = 0};
    struct err unused;

    request.answers = &answers;
    snprintf(answers.endpoint, sizeof(answers.endpoint), "%s", url);
    return ask(&request, ret_reply, &unused) == 0 ? ret_reply->status : 0;
}

bool setup_store_answers(const char *url)
{
    struct reply reply;

    return ask_registry(url, (struct request){.method = "GET", .path = "v2/", .header = ACCEPT},
                        &reply) > 0;
}

static bool push_config(const char *url)
{
    struct reply begun = {.status = 0}, ended;
    const struct request begin = {
        .method = "POST", .path = UPLOAD_PATH, .body = "", .header = BLOB_HEADER};
    const struct request end = {
        .method = "PUT", .path = begun.upload, .body = CONFIG, .header = BLOB_HEADER};

    return ask_registry(url, begin, &begun) == 202 && ask_registry(url, end, &ended) == 201;
}

int setup_store_push(const char *url)
{
    const struct request read = {.method = "GET", .path = IMAGE_PATH, .header = ACCEPT};
    const struct request write = {
        .method = "PUT", .path = IMAGE_PATH, .body = IMAGE, .header = "Content-Type: " IMAGE_TYPE};
    struct reply reply;

    if (ask_registry(url, read, &reply) == 200)
        return 0;
    return push_config(url) && ask_registry(url, write, &reply) == 201 ? 1 : -EACCES;
}
