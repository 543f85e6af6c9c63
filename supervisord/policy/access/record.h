/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * access/record - reads the access records, in which the registry and the node proxy describe the
 * requests that they have answered.
 *
 * Pure: no I/O, clock or global state. A datagram begins with the registry's name, or with nginx's
 * syslog header, and then ": ". Each following line is a record. Its fields are separated by tabs,
 * and have the order of struct access_record. The writers are registry-launcher/registry/access.go
 * and etc/nginx/nginx.conf. Both keep running during an upgrade, so a new field must come last.
 */
#ifndef SUPERVISORD_POLICY_ACCESS_RECORD_H
#define SUPERVISORD_POLICY_ACCESS_RECORD_H

#include <stdint.h>

#define ACCESS_RECORD_SOCKET             "/run/regha/reghad/access.sock"
#define ACCESS_RECORD_DATAGRAM_BYTES_MAX (32 * 1024)

enum access_source { ACCESS_SOURCE_REGISTRY, ACCESS_SOURCE_PROXY, ACCESS_SOURCE_COUNT };

enum access_login {
    ACCESS_LOGIN_NONE,
    ACCESS_LOGIN_PRESENTED, /* Unverified, rejected, or a token for anonymous pulls. */
    ACCESS_LOGIN_VALID,
    ACCESS_LOGIN_OPEN, /* The registry requires no login. */
};

/* What the status does not show. */
enum access_cause {
    ACCESS_CAUSE_NONE,
    ACCESS_CAUSE_CANCELLED,
    ACCESS_CAUSE_ABORTED,   /* The registry could not finish a response that it had begun. */
    ACCESS_CAUSE_UPSTREAM,  /* Of a cache. */
    ACCESS_CAUSE_POLICY,    /* The validation in config.yml has refused a manifest. */
    ACCESS_CAUSE_MALFORMED, /* The request is wrong. */
    ACCESS_CAUSE_CONNECTED, /* The proxy has reached its upstream server, but got no response. */
};

/* The strings point into the datagram, are never NULL, and are untrusted. */
struct access_record {
    unsigned status;
    uint64_t bytes; /* Of both bodies. From the proxy, the size of the request. */
    int64_t duration_us;
    const char *address;
    enum access_login login;
    const char *token_suffix; /* The end of a token's signature, which only identifies the token. */
    const char *user;
    enum access_cause cause;
    const char *reason, *method, *uri;

    enum access_source source; /* From the datagram. */
};

struct access_record_reader {
    enum access_source source;
    const char *registry_name; /* "" for the proxy. */
    char *rest;
};

/* Returns false if the header is wrong. Both functions modify `datagram`, which ends with a NUL. */
bool access_record_start_reading(char *datagram, struct access_record_reader *ret_reader);

/* Skips malformed records. Returns false at the end. */
bool access_record_read(struct access_record_reader *reader, struct access_record *ret_record);

const char *access_record_source_name(enum access_source source);

#endif
