/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/proxy/image.h"

#include <errno.h>

#include "base/cleanup.h"
#include "base/digest.h"
#include "base/net/http_client.h"
#include "base/net/url.h"
#include "base/strbuf.h"
#include "supervisord/issuer/token.h"
#include "supervisord/tools/admin/proxy/tar.h"

#define REPOSITORY_PATH      "/v2/" NODE_PROXY_WEB_REPOSITORY "/"
#define OCI_TYPE             "application/vnd.oci.image."
#define BLOB_HEADER          "Content-Type: application/octet-stream"
#define URL_BYTES            2048
#define TAG_LENGTH           16
#define CONNECT_TIMEOUT_S    5L
#define PULL_STALL_TIMEOUT_S 15L
#define TIMEOUT_S            300L

struct request {
    char host[ADDRESS_TEXT_BYTES]; /* "" for this node. */
    const char *method;
    char path[URL_BYTES];      /* Relative to REPOSITORY_PATH. */
    const char *header, *body; /* A download has no body. */
    size_t body_bytes;
    long expected_status;
    struct http_client_response response;
};

static void free_request(struct request *request)
{
    http_client_free_response(&request->response);
}

static char *sign_token(const struct admin_proxy_config *config, bool may_push)
{
    const unsigned actions =
        may_push ? ISSUER_ACTION_PULL | ISSUER_ACTION_PUSH : ISSUER_ACTION_PULL;
    const struct admin_file *key =
        admin_snapshot_find(config->files, config->info.signing_key_path);

    if (!key)
        return NULL;
    return issuer_token_sign_once(key->data, "regha-admin", NODE_PROXY_WEB_REPOSITORY, actions);
}

/*
 * Certificates are not verified: a push stays on this host, a download is verified by its digest,
 * and its token permits only that download of public files.
 */
static int transfer(struct request *request, const char *url, const char *token, struct err *err)
{
    const struct http_client_request http = {
        .url = url,
        .method = request->method,
        .headers = {"Accept: " OCI_TYPE "manifest.v1+json", request->header},
        .body = request->body,
        .body_bytes = request->body_bytes,
        .token = token,
        .verification = HTTP_CLIENT_VERIFY_NOTHING,
        .timeout_s = TIMEOUT_S,
        .connect_timeout_s = CONNECT_TIMEOUT_S,
        .stall_timeout_s = request->body ? 0 : PULL_STALL_TIMEOUT_S,
        .redirects_max = request->body ? 0 : 3, /* To the storage. */
        .response_bytes_max = ADMIN_TAR_BYTES_MAX};
    struct http_client_response *response = &request->response;

    http_client_free_response(response);
    if (http_client_send(&http, response, err) == 0)
        return 0;
    if (response->result == CURLE_COULDNT_CONNECT && response->status == 0)
        return err_set(err, ECONNREFUSED, "the registry is not running on this node");
    return err_set(err, EIO, "a request to the registry failed: %s",
                   curl_easy_strerror(response->result));
}

static int send_request(const struct admin_proxy_config *config, struct request *request,
                        struct err *err)
{
    CLEANUP(cleanup_free_string) char *token = sign_token(config, request->body != NULL);
    const char *host =
        request->host[0] != '\0' ? request->host : admin_proxy_get_registry_host(&config->info);
    char url[URL_BYTES];

    if (!token)
        return err_set(err, EIO, "cannot sign a token with %s", config->info.signing_key_path);
    if (strbuf_format_exact(url, sizeof(url), "https://%s" REPOSITORY_PATH "%s",
                            url_format_authority(host, config->info.port).text, request->path) < 0)
        return err_set(err, ENAMETOOLONG, "the registry's URL is too long");
    const int r = transfer(request, url, token, err);
    if (r < 0)
        return r;
    const long status = request->response.status;
    if (status == 405)
        return err_set(err, EPERM, "the registry is read-only");
    if (status != request->expected_status)
        return err_set(err, status == 404 ? ENOENT : EIO,
                       "the registry returned status %ld for " NODE_PROXY_WEB_REPOSITORY, status);
    return 0;
}

static int push_blob(const struct admin_proxy_config *config, const char *digest, const char *bytes,
                     size_t length, struct err *err)
{
    CLEANUP(free_request)
    struct request start = {.method = "POST",
                            .path = "blobs/uploads/",
                            .header = BLOB_HEADER,
                            .body = "",
                            .expected_status = 202};
    CLEANUP(free_request)
    struct request finish = {.method = "PUT",
                             .header = BLOB_HEADER,
                             .body = bytes,
                             .body_bytes = length,
                             .expected_status = 201};
    char location[URL_BYTES];
    const int r = send_request(config, &start, err);

    if (r < 0)
        return r;
    (void)http_client_get_header(&start.response, "Location", location, sizeof(location));
    const char *path = strstr(location, REPOSITORY_PATH);
    if (!path || !strchr(path, '?') ||
        strbuf_format_exact(finish.path, sizeof(finish.path), "%s&digest=sha256:%s",
                            path + strlen(REPOSITORY_PATH), digest) < 0)
        return err_set(err, EIO, "the registry returned no usable URL for the upload");
    return send_request(config, &finish, err);
}

/* The archive's digest and size determine the whole image. */
struct image {
    char config[256], config_digest[DIGEST_TEXT_BYTES], manifest[640];
};

static void describe_image(const char *digest, size_t archive_bytes, struct image *ret_image)
{
    char config_digest[DIGEST_TEXT_BYTES];

    snprintf(ret_image->config, sizeof(ret_image->config),
             "{\"architecture\":\"unknown\",\"os\":\"unknown\","
             "\"rootfs\":{\"type\":\"layers\",\"diff_ids\":[\"sha256:%s\"]}}",
             digest);
    digest_compute(ret_image->config, strlen(ret_image->config), config_digest);
    memcpy(ret_image->config_digest, config_digest, sizeof(config_digest));
    snprintf(ret_image->manifest, sizeof(ret_image->manifest),
             "{\"schemaVersion\":2,\"mediaType\":\"" OCI_TYPE "manifest.v1+json\","
             "\"config\":{\"mediaType\":\"" OCI_TYPE "config.v1+json\","
             "\"size\":%zu,\"digest\":\"sha256:%s\"},"
             "\"layers\":[{\"mediaType\":\"" OCI_TYPE "layer.v1.tar\","
             "\"size\":%zu,\"digest\":\"sha256:%s\"}]}",
             strlen(ret_image->config), config_digest, archive_bytes, digest);
}

int admin_image_push(const struct admin_proxy_config *config, const char *digest,
                     const struct file *archive, struct err *err)
{
    struct image image;
    CLEANUP(free_request)
    struct request request = {.method = "PUT",
                              .header = "Content-Type: " OCI_TYPE "manifest.v1+json",
                              .body = image.manifest,
                              .expected_status = 201};

    describe_image(digest, archive->length_bytes, &image);
    request.body_bytes = strlen(image.manifest);
    snprintf(request.path, sizeof(request.path), "manifests/%.*s", TAG_LENGTH, digest);
    int r = push_blob(config, digest, archive->bytes, archive->length_bytes, err);
    if (r == 0)
        r = push_blob(config, image.config_digest, image.config, strlen(image.config), err);
    return r < 0 ? r : send_request(config, &request, err);
}

/* Depending on its mode, the registry may run only on the Active node. */
static int download(const struct admin_proxy_config *config, struct request *request,
                    struct err *err)
{
    const struct settings *settings = config->state->settings;
    const struct settings_router *router =
        settings_find_router(settings, settings->registries[0].router_name);
    const int r = send_request(config, request, err);

    if (r != -ECONNREFUSED || !router || router->params.address_count == 0)
        return r;
    address_format_host(vrrp_params_client_facing_address(&router->params), request->host);
    return send_request(config, request, err);
}

/* The expected manifest gets status 304, which causes no pull notification. */
bool admin_image_is_lost(const struct admin_proxy_config *config, const char *digest,
                         size_t archive_bytes)
{
    char manifest_digest[DIGEST_TEXT_BYTES], condition[128];
    CLEANUP(free_request)
    struct request request = {.method = "GET", .header = condition, .expected_status = 200};
    struct image image;
    struct err ignored_err;

    describe_image(digest, archive_bytes, &image);
    digest_compute(image.manifest, strlen(image.manifest), manifest_digest);
    snprintf(condition, sizeof(condition), "If-None-Match: \"sha256:%s\"", manifest_digest);
    snprintf(request.path, sizeof(request.path), "manifests/%.*s", TAG_LENGTH, digest);
    const int r = send_request(config, &request, &ignored_err);
    return r == -ENOENT || (r == 0 && !strstr(request.response.body, digest));
}

int admin_image_pull(const struct admin_proxy_config *config, const char *digest,
                     struct file *ret_archive, struct err *err)
{
    CLEANUP(free_request) struct request request = {.method = "GET", .expected_status = 200};
    char actual[DIGEST_TEXT_BYTES];

    snprintf(request.path, sizeof(request.path), "blobs/sha256:%s", digest);
    const int r = download(config, &request, err);
    if (r < 0)
        return r;
    ret_archive->bytes = request.response.body;
    ret_archive->length_bytes = request.response.body_bytes;
    request.response.body = NULL;
    digest_compute(ret_archive->bytes, ret_archive->length_bytes, actual);
    if (strcmp(actual, digest) != 0)
        return err_set(err, EBADMSG,
                       "the stored archive does not match its digest; run reghactl verify --deep");
    return 0;
}
