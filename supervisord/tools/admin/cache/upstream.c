/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/cache/upstream.h"

#include <curl/curl.h>
#include <errno.h>
#include <string.h>

#include "base/net/ca_store_curl.h"
#include "base/net/curl_options.h"
#include "base/net/trace_curl.h"
#include "base/strbuf.h"
#include "supervisord/tools/admin/cache/challenge.h"

#define TIMEOUT_S               20L
#define URL_BYTES               1536
#define DOCKER_HUB_TOKEN_SERVER "https://auth.docker.io"

static size_t read_header(char *line, size_t size, size_t count, void *challenge)
{
    (void)admin_cache_challenge_parse(line, size * count, challenge);
    return size * count;
}

static size_t discard(char *bytes, size_t size, size_t count, void *unused)
{
    (void)bytes;
    (void)unused;
    return size * count;
}

/* Returns the HTTP status. */
static int get(const struct admin_cache_request *request, const char *url, bool logs_in,
               struct admin_cache_challenge *ret_challenge, struct err *err)
{
    CURL *curl = curl_easy_init();
    long status = 0;

    if (!curl || ca_store_curl_apply(curl) < 0) {
        curl_easy_cleanup(curl);
        return err_set(err, ENOMEM, "out of memory");
    }
    curl_easy_setopt(curl, CURLOPT_URL, url);
    curl_easy_setopt(curl, CURLOPT_PROXY, request->http_proxy);
    curl_easy_setopt(curl, CURLOPT_NOPROXY, "");
    curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(curl, CURLOPT_TIMEOUT, TIMEOUT_S);
    curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, read_header);
    curl_easy_setopt(curl, CURLOPT_HEADERDATA, ret_challenge);
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, discard);
    if (request->ca_path) {
        curl_easy_setopt(curl, CURLOPT_CAINFO, request->ca_path);
        curl_easy_setopt(curl, CURLOPT_PROXY_CAINFO, request->ca_path);
    }
    if (logs_in) {
        curl_easy_setopt(curl, CURLOPT_USERNAME, request->user);
        curl_easy_setopt(curl, CURLOPT_PASSWORD, request->password);
    }
    const CURLcode code = curl_easy_perform(curl);
    curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
    trace_curl_write(curl, code, false);
    curl_easy_cleanup(curl);
    if (code == CURLE_PEER_FAILED_VERIFICATION)
        return err_set(err, EIO,
                       "the certificate of %s is not valid for that host, or needs --upstream-ca",
                       url);
    if (code != CURLE_OK)
        return err_set(err, EIO, "cannot reach %s: %s", url, curl_easy_strerror(code));
    return (int)status;
}

/* Source: trustedRealm() in registry/proxy of Distribution 3.1. */
static int accept_token_server(struct admin_cache_request *request, const char *realm,
                               struct err *err)
{
    const int origin_length = (int)(url_split(realm).path_and_query - realm);
    char origin[REGISTRY_UPSTREAM_ORIGIN_BYTES];
    struct url upstream, server;

    if (strbuf_format_exact(origin, sizeof(origin), "%.*s", origin_length, realm) < 0 ||
        url_parse(origin, &server) != URL_OK || url_parse(request->upstream, &upstream) != URL_OK)
        return err_set(err, EPROTO, "the upstream names an invalid token server");
    if (strcmp(server.scheme, "https") != 0 || strcmp(upstream.scheme, "https") != 0)
        return err_set(err, EPROTO,
                       "the upstream uses tokens, which Distribution 3 accepts only with https");
    admin_cache_request_format_origin(&server, origin);
    if (strcmp(origin, request->upstream) == 0 || strcmp(origin, request->token_server) == 0)
        return 0;
    if (strcmp(request->upstream, ADMIN_CACHE_DOCKER_HUB) == 0 &&
        strcmp(origin, DOCKER_HUB_TOKEN_SERVER) == 0)
        return 0;
    if (strcmp(server.host, upstream.host) != 0 || request->token_server[0] != '\0')
        return err_set(
            err, EPERM,
            "the upstream sends logins to another server; to trust it, add --token-server %s",
            origin);
    memcpy(request->token_server, origin, sizeof(origin));
    return 0;
}

static int check_login(const struct admin_cache_request *request,
                       const struct admin_cache_challenge *challenge, struct err *err)
{
    struct admin_cache_challenge ignored;
    char text[URL_BYTES];
    struct strbuf url = strbuf_from_buffer(text, sizeof(text));

    if (challenge->realm[0] == '\0') {
        strbuf_format(&url, "%s/v2/", request->upstream);
    } else {
        strbuf_format(&url, "%s%cservice=", challenge->realm,
                      strchr(challenge->realm, '?') ? '&' : '?');
        strbuf_add_percent_encoded(&url, challenge->service, strlen(challenge->service), "");
    }
    const int status = get(request, text, true, &ignored, err);
    if (status == 401 || status == 403)
        return err_set(err, EACCES, "the upstream rejects the user or the password with status %d",
                       status);
    return status < 0 ? status : 0;
}

int admin_cache_upstream_check(struct admin_cache_request *request, struct err *err)
{
    struct admin_cache_challenge challenge = {"", ""};
    char url[URL_BYTES];

    snprintf(url, sizeof(url), "%s/v2/", request->upstream);
    const int status = get(request, url, false, &challenge, err);
    if (status < 0)
        return status;
    if (status == 200)
        return 0;
    if (status != 401)
        return err_set(err, EPROTO, "%s answers with status %d, but a registry with 200 or 401",
                       url, status);
    if (challenge.realm[0] == '\0' && !request->user)
        return err_set(err, EACCES, "the upstream requires a login; add --upstream-user");
    const int r =
        challenge.realm[0] != '\0' ? accept_token_server(request, challenge.realm, err) : 0;
    return r == 0 && request->user ? check_login(request, &challenge, err) : r;
}
