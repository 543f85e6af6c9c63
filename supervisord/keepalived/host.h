/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * host - the keepalived.conf reader's access to this machine: files, programs and addresses.
 *
 * Tests and fuzz targets substitute their own implementation.
 */
#ifndef SUPERVISORD_KEEPALIVED_HOST_H
#define SUPERVISORD_KEEPALIVED_HOST_H

#include <stdio.h>

#include "base/file.h"
#include "base/net/address.h"

#define KEEPALIVED_HOST_FILE_BYTES_MAX 1048576
#define KEEPALIVED_HOST_NAME_BYTES     64
#define KEEPALIVED_HOST_PATH_BYTES     256

/* The functions return 0 or a negative errno. */
struct keepalived_host_ops {
    void *owner;
    char name[KEEPALIVED_HOST_NAME_BYTES]; /* Host name up to the first dot. */
    bool has_keepalived_script_user;       /* The user keepalived_script exists. */
    int (*read_file)(void *owner, const char *path, struct file *ret_file, struct err *err);
    /* Calls `on_match` for each file that matches the glob pattern, in sorted order. */
    int (*find_files)(void *owner, const char *pattern,
                      void (*on_match)(void *on_match_context, const char *path),
                      void *on_match_context);
    /* Locates a program. A name that contains a slash is checked as is, without a search. */
    int (*find_program)(void *owner, const char *name, char path[KEEPALIVED_HOST_PATH_BYTES]);
    /* Finds the interface's first IPv4 address whose prefix length is not 32. */
    int (*find_interface_address)(void *owner, const char *interface, struct address *ret_address);
    /*
     * Writes the errors that reghad -t finds in a configuration, one per line. NULL skips the
     * validation.
     */
    void (*validate_config)(void *owner, const char *text, FILE *out);
};

/* Returns the implementation for the real machine. */
struct keepalived_host_ops keepalived_host_get_local_ops(void);

#endif
