/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/verify.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/macro.h"
#include "base/monotime.h"
#include "base/net/http_client.h"
#include "base/strbuf.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/setup/adopt/reply.h"
#include "supervisord/tools/setup/system/terminal/prompt.h"

#define REQUEST_TIMEOUT_S   5L
#define OPERATOR_TIMEOUT_NS (600 * NS_PER_S)
#define SCRIPT_TIMEOUT_NS   (60 * NS_PER_S)
#define RELAY_TIMEOUT_NS    (30 * NS_PER_S)
#define RELOAD_TIMEOUT_NS   (5 * NS_PER_S)
#define REPLIES_IN_A_ROW    3 /* A proxy may still have the old registry as a second backend. */
#define CORRECT_ROUTE       "; nothing was stopped, so correct the proxy, or the URL with --keep-proxy"
#define API_HEADER          "\nDocker-Distribution-Api-Version:"

/* One request. */

/* The route to a local address has that address as its source. No packet is sent. */
static bool is_own_address(const struct sockaddr_storage *peer)
{
    const struct address address = address_from_sockaddr(peer);
    CLEANUP(cleanup_close) const int fd = socket(address.family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    struct sockaddr_storage own = {.ss_family = 0};
    socklen_t length = sizeof(own);

    if (fd < 0 || connect(fd, (const struct sockaddr *)peer, sizeof(*peer)) < 0 ||
        getsockname(fd, (struct sockaddr *)&own, &length) < 0)
        return false;
    const struct address source = address_from_sockaddr(&own);
    return address_is_loopback(&address) || address_is_same(&source, &address);
}

static curl_socket_t open_local_socket(void *unused, curlsocktype purpose,
                                       struct curl_sockaddr *address)
{
    struct sockaddr_storage peer = {.ss_family = 0};

    (void)unused;
    (void)purpose;
    memcpy(&peer, &address->addr, MIN(address->addrlen, sizeof(peer)));
    return is_own_address(&peer)
               ? socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol)
               : CURL_SOCKET_BAD;
}

/* A password needs a verified certificate, unless it stays on this machine. */
static void perform(struct http_client_request *request, struct http_client_response *response)
{
    struct err ignored_err;

    if (request->user_password) {
        (void)http_client_send(request, response, &ignored_err);
        if (response->result != CURLE_PEER_FAILED_VERIFICATION &&
            response->result != CURLE_SSL_CACERT_BADFILE)
            return;
        http_client_free_response(response);
        request->open_socket = open_local_socket;
    }
    request->verification = HTTP_CLIENT_VERIFY_NOTHING;
    (void)http_client_send(request, response, &ignored_err);
    if (request->user_password && response->result == CURLE_COULDNT_CONNECT)
        response->result = CURLE_PEER_FAILED_VERIFICATION;
}

/* `reason` describes the reply. */
static enum setup_adopt_reply_verdict request(const struct setup_adopt_kept_proxy *proxy,
                                              const char *login, struct err *reason)
{
    CLEANUP(http_client_free_response) struct http_client_response response = {.body = NULL};
    char url[sizeof(proxy->url) + sizeof("/v2/")];
    struct setup_adopt_reply reply;
    struct http_client_request get = {.url = url,
                                      .user_password = login[0] != '\0' ? login : NULL,
                                      .ca_path = getenv("SSL_CERT_FILE"),
                                      .timeout_s = REQUEST_TIMEOUT_S,
                                      .response_bytes_max = sizeof(reply.body) - 1,
                                      .truncates_response = true};

    snprintf(url, sizeof(url), "%s/v2/", proxy->url);
    perform(&get, &response);
    reply.status = response.status;
    reply.has_code = strstr(response.headers, proxy->code) != NULL;
    reply.has_api_header = strcasestr(response.headers, API_HEADER) != NULL;
    strbuf_format_message(reply.body, sizeof(reply.body), "%s", response.body ? response.body : "");

    const enum setup_adopt_reply_verdict verdict = setup_adopt_reply_classify(&reply);
    if (response.result != CURLE_OK)
        (void)err_set(reason, EIO, "%s: %s", url, curl_easy_strerror(response.result));
    else if (verdict == SETUP_ADOPT_REPLY_FROM_REGISTRY)
        (void)err_set(reason, EIO, "%s still reaches another registry", url);
    else
        (void)err_set(reason, EIO, "%s returns status %ld", url, reply.status);
    return verdict;
}

/* The preparation. */

int setup_adopt_verify_url(struct setup_adopt_kept_proxy *proxy, struct err *err)
{
    const enum setup_adopt_reply_verdict verdict = request(proxy, "", err);

    proxy->has_login = verdict == SETUP_ADOPT_REPLY_NEEDS_LOGIN;
    if (verdict == SETUP_ADOPT_REPLY_OTHER_SITE)
        return err_set(err, EINVAL, "%s/v2/ is not a registry; give the URL that clients use",
                       proxy->url);
    if (verdict == SETUP_ADOPT_REPLY_NO_BACKEND)
        fprintf(stderr, "Warning: %s.\nCorrect the proxy or the URL before the cutover.\n",
                err->text);
    if (verdict == SETUP_ADOPT_REPLY_DENIED)
        fprintf(
            stderr,
            "Warning: %s.\nIf that URL is correct, you will have to check it from a client at the cutover.\n",
            err->text);
    return 0;
}

static int read_login(struct setup_adopt_verifier *verifier, const char *path, struct err *err)
{
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    const int r = file_read(path, sizeof(verifier->login) - 1, &file, err);

    if (r < 0)
        return err_set(err, -r, "%s %s", path, err->text);
    const char *line = file.bytes + string_bom_bytes(file.bytes);
    memcpy(verifier->login, line, strcspn(line, "\r\n"));
    explicit_bzero(file.bytes, file.length_bytes);
    return strchr(verifier->login, ':')
               ? 0
               : err_set(err, EINVAL, "%s must contain USER:PASSWORD", path);
}

int setup_adopt_verify_prompt_login(struct setup_adopt_verifier *verifier, const char *prompt,
                                    struct err *err)
{
    char *login = verifier->login;

    explicit_bzero(login, sizeof(verifier->login));
    const int r = setup_prompt_text(prompt, login, sizeof(verifier->login) / 2, err);
    if (r < 0 || login[0] == '\0')
        return r;
    size_t length = strlen(login);
    login[length++] = ':';
    return setup_prompt_secret("Password of that user", login + length,
                               sizeof(verifier->login) - length, err);
}

static int obtain_login(struct setup_adopt_verifier *verifier, struct err *err)
{
    const struct setup_options *options = verifier->options;

    if (options->adopt.proxy_login_path)
        return read_login(verifier, options->adopt.proxy_login_path, err);
    if (!setup_prompt_is_interactive(options))
        return err_set(
            err, EACCES,
            "the check through the proxy needs a login; name a file that has USER:PASSWORD with --proxy-login");
    return setup_adopt_verify_prompt_login(
        verifier, "User for a check through the proxy (empty to check from a client)", err);
}

static int accept_code(struct setup_adopt_verifier *verifier, const char *code, struct err *err)
{
    verifier->has_code_from_client = strstr(code, verifier->record->proxy.code) != NULL;
    return verifier->has_code_from_client
               ? 0
               : err_set(err, EINVAL,
                         "the given code is not this cluster's " SETUP_ADOPT_REPLY_HEADER);
}

static void print_backend_change(const struct setup_adopt_record *record)
{
    printf("\nNow change the proxy's backend to %s://%s, and reload the proxy.\n",
           record->proxy.has_tls_backend ? "https" : "http", record->target.text);
}

static void print_client_command(const struct setup_adopt_kept_proxy *proxy)
{
    printf("Run this on a client, with -u USER if the proxy has a login:\n"
           "  curl -si %s/v2/ | grep -i " SETUP_ADOPT_REPLY_HEADER "\n"
           "If it prints the header without -u too, the proxy checks no login.\n",
           proxy->url);
}

/* The code replaces only a check that this machine cannot make. */
static int prepare_with_code(struct setup_adopt_verifier *verifier, struct err *err)
{
    const enum setup_adopt_reply_verdict verdict = request(&verifier->record->proxy, "", err);

    verifier->needs_client =
        verdict != SETUP_ADOPT_REPLY_FROM_CLUSTER && verdict != SETUP_ADOPT_REPLY_FROM_REGISTRY;
    if (verifier->record->phase == SETUP_ADOPT_PHASE_IMPORTING)
        verifier->refusal = *err;
    return accept_code(verifier, verifier->options->adopt.proxy_code, err);
}

int setup_adopt_verify_prepare(struct setup_adopt_verifier *verifier, struct err *err)
{
    const struct setup_adopt_kept_proxy *proxy = &verifier->record->proxy;

    if (proxy->url[0] == '\0')
        return 0;
    if (verifier->options->adopt.proxy_code)
        return prepare_with_code(verifier, err);
    enum setup_adopt_reply_verdict verdict = request(proxy, "", err);
    if (verdict == SETUP_ADOPT_REPLY_NEEDS_LOGIN || proxy->has_login) {
        const int r = obtain_login(verifier, err);

        if (r < 0)
            return r;
        verdict = request(proxy, verifier->login, err);
    }
    if (verdict == SETUP_ADOPT_REPLY_NEEDS_LOGIN && verifier->login[0] != '\0')
        return err_set(err, EACCES, "the proxy rejects that login: %s", err->text);
    if (verdict == SETUP_ADOPT_REPLY_OTHER_SITE)
        return err_set(err, EINVAL, "%s/v2/ is not a registry", proxy->url);
    verifier->needs_client =
        verdict == SETUP_ADOPT_REPLY_NEEDS_LOGIN || verdict == SETUP_ADOPT_REPLY_DENIED;
    if (!verifier->needs_client)
        return 0;
    printf("This machine cannot check the proxy: %s.\n", err->text);
    /* An interrupted cutover may have left the proxy without its route until the relay starts. */
    if (setup_prompt_is_interactive(verifier->options) ||
        verifier->record->phase != SETUP_ADOPT_PHASE_IMPORTING)
        return 0;
    if (verifier->record->compose.relay == SETUP_COMPOSE_RELAY_IN_PLACE)
        return err_set(err, EACCES,
                       "a client must check the relay during the cutover; repeat this command on a "
                       "terminal without --yes, or let the proxy admit this machine");
    print_backend_change(verifier->record);
    print_client_command(proxy);
    return err_set(err, EACCES,
                   "repeat this command, and give that header's value with --proxy-code");
}

/* The checks. */

static int prompt_for_code(struct setup_adopt_verifier *verifier, struct err *err)
{
    print_client_command(&verifier->record->proxy);
    for (;;) {
        char code[128] = "";

        if (setup_prompt_text("Value of " SETUP_ADOPT_REPLY_HEADER " (empty to give up)", code,
                              sizeof(code), err) < 0 ||
            code[0] == '\0')
            return err_set(err, ECANCELED, "no client has reached the cluster through the proxy");
        if (accept_code(verifier, code, err) == 0)
            return 0;
        puts("That is not the cluster's value.");
    }
}

static int check_login_kept(const struct setup_adopt_kept_proxy *proxy, struct err *err)
{
    if (proxy->has_login && request(proxy, "", err) == SETUP_ADOPT_REPLY_FROM_CLUSTER)
        return err_set(err, EPERM, "%s no longer requires the proxy's login", proxy->url);
    return 0;
}

static int wait_for_cluster(struct setup_adopt_verifier *verifier, int64_t timeout_ns,
                            struct err *err)
{
    const struct setup_adopt_kept_proxy *proxy = &verifier->record->proxy;
    const struct monotime deadline = monotime_add(monotime_now(), timeout_ns);

    if (verifier->needs_client && setup_prompt_is_interactive(verifier->options)) {
        const int r = prompt_for_code(verifier, err);

        return r < 0 ? r : check_login_kept(proxy, err);
    }
    printf("Waiting until %s reaches the cluster.\n", proxy->url);
    for (unsigned count = 0; count < REPLIES_IN_A_ROW;) {
        count =
            request(proxy, verifier->login, err) == SETUP_ADOPT_REPLY_FROM_CLUSTER ? count + 1 : 0;
        if (count == 0 && monotime_is_deadline_reached(deadline, monotime_now()))
            return -EHOSTUNREACH;
        admin_daemon_pause();
    }
    return check_login_kept(proxy, err);
}

/* A relay can only take over a route that works. */
static int check_route(const struct setup_adopt_verifier *verifier, struct err *err)
{
    const struct setup_adopt_kept_proxy *proxy = &verifier->record->proxy;
    const struct monotime deadline = monotime_add(monotime_now(), RELOAD_TIMEOUT_NS);

    if (verifier->needs_client) {
        printf("Run this on a client, with -u USER if there is a login:\n  curl -s %s/v2/\n",
               proxy->url);
        if (setup_prompt_confirm_if_interactive(verifier->options, "Does it print {}?", false))
            return 0;
        return err_set(err, ECANCELED, "no client has reached the registry" CORRECT_ROUTE);
    }
    do {
        const enum setup_adopt_reply_verdict verdict = request(proxy, verifier->login, err);

        if (verdict == SETUP_ADOPT_REPLY_FROM_REGISTRY || verdict == SETUP_ADOPT_REPLY_FROM_CLUSTER)
            return check_login_kept(proxy, err);
        admin_daemon_pause();
    } while (!monotime_is_deadline_reached(deadline, monotime_now()));
    return err_set(err, EHOSTUNREACH, "%s" CORRECT_ROUTE, err->text);
}

/* A proxy or a route that has ended with the old registry refuses this machine in another way. */
static int wait_for_same_refusal(const struct setup_adopt_verifier *verifier, struct err *err)
{
    const struct setup_adopt_kept_proxy *proxy = &verifier->record->proxy;
    const struct monotime deadline = monotime_add(monotime_now(), RELAY_TIMEOUT_NS);
    const char *refusal = verifier->refusal.text;

    while (refusal[0] != '\0' && request(proxy, "", err) != SETUP_ADOPT_REPLY_FROM_CLUSTER &&
           strcmp(err->text, refusal) != 0) {
        if (monotime_is_deadline_reached(deadline, monotime_now()))
            return err_set(err, EHOSTUNREACH, "since the stop, %s", err->text);
        admin_daemon_pause();
    }
    fprintf(stderr,
            "Warning: no client has checked %s since the stop; check it and its login now.\n",
            proxy->url);
    return check_login_kept(proxy, err);
}

int setup_adopt_verify_await_backend(struct setup_adopt_verifier *verifier, struct err *err)
{
    const struct setup_adopt_record *record = verifier->record;

    if (record->proxy.url[0] == '\0' || (verifier->needs_client && verifier->has_code_from_client))
        return 0;
    if (record->compose.relay == SETUP_COMPOSE_RELAY_IN_PLACE)
        return check_route(verifier, err);
    print_backend_change(record);
    const int r = wait_for_cluster(
        verifier,
        setup_prompt_is_interactive(verifier->options) ? OPERATOR_TIMEOUT_NS : SCRIPT_TIMEOUT_NS,
        err);
    return r < 0
               ? err_set(
                     err, -r,
                     "%s; nothing was stopped, so restore the old backend, or correct the proxy and repeat this command",
                     err->text)
               : 0;
}

int setup_adopt_verify_cluster(struct setup_adopt_verifier *verifier, struct err *err)
{
    const char *url = verifier->record->proxy.url;

    if (url[0] == '\0')
        return 0;
    if (verifier->needs_client && setup_prompt_is_interactive(verifier->options))
        puts("The old registry has stopped. Pushes fail until you have checked the URL again.");
    else if (verifier->needs_client && verifier->has_code_from_client)
        return wait_for_same_refusal(verifier, err);
    const int r = wait_for_cluster(verifier, RELAY_TIMEOUT_NS, err);
    if (r == 0)
        printf("%s reaches the cluster.\n", url);
    return r;
}

void setup_adopt_verify_fini(struct setup_adopt_verifier *verifier)
{
    explicit_bzero(verifier->login, sizeof(verifier->login));
}
