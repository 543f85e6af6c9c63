/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs redis probes: connects, sends AUTH if credentials are configured, and sends PING.
 *
 * Each attempt opens a new connection, because accepting connections is part of the check. libcurl
 * makes the connection, so names are resolved as for all other probes. Since Redis 6 the unnamed
 * user is called "default". Source: the Redis commands AUTH and PING.
 */
#include <curl/curl.h>
#include <errno.h>
#include <string.h>

#include "base/strbuf.h"
#include "probes/credential.h"
#include "probes/http/http.h"
#include "probes/prober/prober.h"
#include "probes/prober/redis_reply.h"
#include "probes/request.h"

#define RECEIVE_CHUNK_BYTES 1024
#define REQUEST_BYTES       (2 * PROBE_CREDENTIAL_BYTES + 128)

struct redis {
    struct probe_prober prober;
    struct probe_http_client *connect_client;
    struct loop_io io; /* The Redis socket, watched while waiting for the reply. */
    bool request_sent;
    bool has_credential;
    struct probe_credential credential;
    struct probe_redis_reply reply;
    /* Why the credentials could not be read, or "". */
    char credential_error[PROBE_RESULT_TEXT_BYTES];
    char url[PROBE_REQUEST_URL_BYTES];
};

static void finish_step(struct redis *redis, enum probe_transfer_result transfer,
                        struct monotime now)
{
    loop_io_stop(redis->prober.loop, &redis->io);
    redis->prober.on_step_done(redis->prober.owner, transfer, now);
}

/*
 * Reads until EAGAIN, because data that TLS has already buffered does not make the socket readable.
 */
static void handle_reply(struct loop_io *io, unsigned events, struct monotime now)
{
    struct redis *const redis = io->owner;
    enum probe_redis_parse_status parse_status = PROBE_REDIS_PARSE_INCOMPLETE;
    char chunk[RECEIVE_CHUNK_BYTES];

    (void)events;
    while (parse_status == PROBE_REDIS_PARSE_INCOMPLETE) {
        size_t bytes = 0;
        const CURLcode code = curl_easy_recv(probe_http_get_connection(redis->connect_client),
                                             chunk, sizeof(chunk), &bytes);

        if (code == CURLE_AGAIN)
            return;
        if (code != CURLE_OK || bytes == 0) {
            finish_step(redis, PROBE_TRANSFER_CONNECTION_RESET, now);
            return;
        }
        parse_status = probe_redis_reply_feed(&redis->reply, chunk, bytes);
    }
    finish_step(redis,
                parse_status == PROBE_REDIS_PARSE_DONE ? PROBE_TRANSFER_DONE
                                                       : PROBE_TRANSFER_BAD_PROTOCOL,
                now);
}

/*
 * Pipelines AUTH and PING. Replies arrive in order, and the second one is not read if AUTH fails.
 * For the user "default" only the password is sent, because that form also works before Redis 6.
 */
static size_t format_request(const struct redis *redis, char request[REQUEST_BYTES])
{
    const char *const user = redis->credential.user, *const password = redis->credential.password;
    struct strbuf text = strbuf_from_buffer(request, REQUEST_BYTES);

    if (redis->has_credential && strcmp(user, "default") == 0)
        strbuf_add(&text, "*2\r\n$4\r\nAUTH\r\n");
    else if (redis->has_credential)
        strbuf_format(&text, "*3\r\n$4\r\nAUTH\r\n$%zu\r\n%s\r\n", strlen(user), user);
    if (redis->has_credential)
        strbuf_format(&text, "$%zu\r\n%s\r\n", strlen(password), password);
    strbuf_add(&text, "*1\r\n$4\r\nPING\r\n");
    return text.length;
}

/* The request is small and the first data on the connection, so it is sent at once. */
static int send_request(struct redis *redis)
{
    CURL *const connection = probe_http_get_connection(redis->connect_client);
    char request[REQUEST_BYTES];
    const size_t bytes = format_request(redis, request);
    size_t sent_bytes = 0;
    const CURLcode code = curl_easy_send(connection, request, bytes, &sent_bytes);

    explicit_bzero(request, sizeof(request));
    if (code != CURLE_OK || sent_bytes != bytes ||
        curl_easy_getinfo(connection, CURLINFO_ACTIVESOCKET, &redis->io.fd) != CURLE_OK)
        return -EIO;
    return loop_io_start(redis->prober.loop, &redis->io, LOOP_READ);
}

/* Called when the connect has succeeded or failed. */
static void handle_connected(void *owner, enum probe_transfer_result transfer, struct monotime now)
{
    struct redis *const redis = owner;
    int r;

    if (transfer != PROBE_TRANSFER_DONE) {
        finish_step(redis, transfer, now);
        return;
    }
    redis->request_sent = true;
    r = send_request(redis);
    if (r < 0)
        finish_step(redis,
                    r == -ENOMEM ? PROBE_TRANSFER_LOCAL_ERROR : PROBE_TRANSFER_CONNECTION_RESET,
                    now);
}

static int redis_start(struct probe_prober *prober, unsigned step, struct monotime now)
{
    struct redis *const redis = (struct redis *)prober;
    const struct probe_http_request request = {.url = redis->url};

    if (redis->credential_error[0] != '\0')
        return -EACCES;
    redis->request_sent = false;
    probe_redis_reply_clear(&redis->reply, redis->has_credential);
    probe_request_build_url(prober->params, step, redis->url);
    return probe_http_start_request(redis->connect_client, &request, now);
}

static void redis_get_observation(const struct probe_prober *prober,
                                  struct probe_observation *observation)
{
    const struct redis *const redis = (const struct redis *)prober;

    observation->stage = redis->request_sent ? PROBE_STAGE_AWAIT_RESPONSE
                                             : probe_http_get_transfer_stage(redis->connect_client);
    observation->detail = redis->credential_error[0] != '\0'
                              ? redis->credential_error
                              : probe_http_get_error_detail(redis->connect_client);
    observation->redis = &redis->reply;
}

static void redis_stop(struct probe_prober *prober, struct monotime now)
{
    struct redis *const redis = (struct redis *)prober;

    loop_io_stop(prober->loop, &redis->io);
    probe_http_stop_request(redis->connect_client, now);
}

static void redis_close(struct probe_prober *prober, struct monotime now)
{
    struct redis *const redis = (struct redis *)prober;

    loop_io_stop(prober->loop, &redis->io);
    probe_http_free(redis->connect_client, now);
    probe_credential_wipe(&redis->credential);
}

/*
 * Rereads the credentials. If they are unreadable the probe does not run, because Redis would treat
 * it as an anonymous client.
 */
static void redis_reload_credentials(struct probe_prober *prober)
{
    struct redis *const redis = (struct redis *)prober;
    struct err err = {.text = ""};

    if (prober->params->credential_name[0] != '\0' &&
        probe_credential_read(prober->params->credential_name, &redis->credential, &err) == 0)
        redis->has_credential = true;
    strbuf_format_message(redis->credential_error, sizeof(redis->credential_error), "%s", err.text);
}

static int redis_open(struct probe_prober *prober)
{
    struct redis *const redis = (struct redis *)prober;

    redis->io =
        (struct loop_io){.name = "probe answer", .fd = -1, .handler = handle_reply, .owner = redis};
    redis_reload_credentials(prober);
    return probe_http_new(prober, handle_connected, &redis->connect_client);
}

const struct probe_prober_ops probe_redis_prober_ops = {.prober_size_bytes = sizeof(struct redis),
                                                        .open = redis_open,
                                                        .start = redis_start,
                                                        .get_observation = redis_get_observation,
                                                        .stop = redis_stop,
                                                        .close = redis_close,
                                                        .reload_credentials =
                                                            redis_reload_credentials};
