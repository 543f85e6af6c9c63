/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * parser - parses manifests in an unprivileged process, because any client can write them.
 *
 * That process is `regha-admin parse-manifests`. It is executed rather than only forked, so that it has
 * none of the keys in root's memory. Root validates its replies, which have a fixed size.
 */
#ifndef SUPERVISORD_BACKUP_PARSER_H
#define SUPERVISORD_BACKUP_PARSER_H

#include "base/err.h"
#include "supervisord/tools/store/manifest.h"

#define BACKUP_PARSER_COMMAND            "parse-manifests"
#define BACKUP_PARSER_MANIFEST_BYTES_MAX (16 * 1024 * 1024) /* The registry accepts 4 MiB. */

struct backup_parser;

struct backup_parser_handlers {
    void *owner;
    store_manifest_descriptor_callback *on_descriptor;
    int (*on_subject)(void *owner, const char *digest);
    void (*on_schema1)(void *owner);
};

int backup_parser_start(struct backup_parser **ret_parser, struct err *err);
void backup_parser_stop(struct backup_parser *parser); /* Accepts NULL. */

/* Returns 0, -EBADMSG if the bytes are no manifest, -EPIPE if the process fails, or a handler's error. */
int backup_parser_parse(const struct backup_parser *parser, const char *bytes, size_t length,
                        const struct backup_parser_handlers *handlers);

/* The main function of the process. Returns its exit status. */
int backup_parser_serve(void);

#endif
