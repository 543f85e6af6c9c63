/* SPDX-License-Identifier: GPL-2.0-or-later */
/* service - the token service of one registry: its files, its socket and its HTTP listener. */
#ifndef SUPERVISORD_ISSUER_SERVICE_H
#define SUPERVISORD_ISSUER_SERVICE_H

#include "supervisord/issuer/request.h"

/* Initially all zero, except for `context.shared`. */
struct issuer_service {
    struct issuer_request_context context;
    char *files; /* Mapped; see enum issuer_file. */
    const char *tls_certificate, *tls_key;
    int socket_fd;                  /* Valid if there is a listener. */
    struct http_listener *listener; /* NULL if the service is closed. */
    /* Finishes the requests that began before the last change of the certificate or the port. */
    struct http_listener *former_listener;
};

/*
 * Opens or updates the service. `socket_fd` listens on the desired port, or is -1. The caller keeps
 * both descriptors. After an error the service keeps its former files, and fails its health check.
 */
int issuer_service_apply(struct issuer_service *service, const struct issuer_desired_state *desired,
                         int files_fd, int socket_fd, struct err *err);

/* Accepts a closed service. */
void issuer_service_close(struct issuer_service *service);

#endif
