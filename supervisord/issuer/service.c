/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/issuer/service.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>

#include "base/cleanup.h"
#include "base/ipc/sealed_memfd.h"
#include "base/net/listener.h"

#define LISTEN_BACKLOG 4096 /* Holds the clients while the issuer restarts. */

static void free_files(struct issuer_service *service)
{
    issuer_token_free_signer(&service->context.signer);
    if (service->files)
        (void)munmap(service->files, service->context.settings.files_bytes);
}

static int load_files(struct issuer_service *service, int fd, struct err *err)
{
    const size_t length = service->context.settings.files_bytes;
    const char *texts[ISSUER_FILE_COUNT];
    size_t offset = 0;

    service->files = sealed_memfd_is_valid(fd, length) ? sealed_memfd_map(fd, length) : NULL;
    if (!service->files)
        return err_set(err, EPROTO, "cannot map the files from reghad");
    for (size_t i = 0; i < ISSUER_FILE_COUNT; i++) {
        texts[i] = service->files + offset;
        if (!memchr(texts[i], '\0', length - offset))
            return err_set(err, EPROTO, "the files from reghad are incomplete");
        offset += strlen(texts[i]) + 1;
    }
    service->context.users = texts[ISSUER_FILE_USERS];
    service->tls_certificate = texts[ISSUER_FILE_TLS_CERTIFICATE];
    service->tls_key = texts[ISSUER_FILE_TLS_KEY];
    return issuer_token_load_signer(texts[ISSUER_FILE_SIGNING_KEY], &service->context.signer, err);
}

static int duplicate(int fd)
{
    const int copy = fcntl(fd, F_DUPFD_CLOEXEC, 0);

    return copy < 0 ? -errno : copy;
}

/* Listens on all addresses, because the VIP comes and goes. */
static int open_socket(uint16_t port)
{
    const int fd = listener_open_tcp(&(struct address){.family = AF_INET6}, port, LISTEN_BACKLOG);

    return fd == -EAFNOSUPPORT
               ? listener_open_tcp(&(struct address){.family = AF_INET}, port, LISTEN_BACKLOG)
               : fd;
}

/* libmicrohttpd cannot change its certificate, so a new listener takes over the socket. */
static int replace_listener(struct issuer_service *service, struct issuer_service *next,
                            int socket_fd, struct err *err)
{
    struct http_listener_params params = issuer_request_get_listener_params(&service->context);
    struct issuer_logins *logins = service->context.shared.logins;
    const uint16_t port = next->context.settings.port;
    CLEANUP(cleanup_close) int fd = socket_fd >= 0 ? duplicate(socket_fd) : open_socket(port);
    const int listener_fd = fd < 0 ? fd : duplicate(fd);

    if (listener_fd < 0)
        return err_set(err, -listener_fd, "cannot listen on port %u: %s", port,
                       strerror(-listener_fd));
    params.certificate = next->tls_certificate[0] != '\0' ? next->tls_certificate : NULL;
    params.key = next->tls_key;
    const int r = http_listener_new(logins->loop, &params, listener_fd, &next->listener, err);
    if (r < 0)
        return r;
    if (service->listener) {
        issuer_login_release_pending(logins);
        http_listener_free(service->former_listener);
        http_listener_stop_accepting(service->listener);
        close(service->socket_fd);
    }
    next->former_listener = service->listener;
    next->socket_fd = cleanup_take_fd(&fd);
    return 0;
}

static bool has_same_tls_files(const struct issuer_service *a, const struct issuer_service *b)
{
    return strcmp(a->tls_certificate, b->tls_certificate) == 0 &&
           strcmp(a->tls_key, b->tls_key) == 0;
}

int issuer_service_apply(struct issuer_service *service, const struct issuer_desired_state *desired,
                         int files_fd, int socket_fd, struct err *err)
{
    const bool has_port = service->listener && service->context.settings.port == desired->port;
    struct issuer_service next = *service;

    next.context =
        (struct issuer_request_context){.settings = *desired, .shared = service->context.shared};
    int r = load_files(&next, files_fd, err);
    if (r == 0 && !has_port)
        r = replace_listener(service, &next, socket_fd, err);
    else if (r == 0 && !has_same_tls_files(service, &next))
        r = replace_listener(service, &next, service->socket_fd, err);
    if (r < 0) {
        free_files(&next);
        service->context.is_outdated = true;
        return r;
    }
    free_files(service);
    *service = next;
    return 0;
}

void issuer_service_close(struct issuer_service *service)
{
    if (!service->listener)
        return;
    issuer_login_release_pending(service->context.shared.logins);
    http_listener_free(service->former_listener);
    http_listener_free(service->listener);
    close(service->socket_fd);
    free_files(service);
    *service = (struct issuer_service){.context.shared = service->context.shared};
}
