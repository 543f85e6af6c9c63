/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * import_host - what an import asks this machine for: files, programs, addresses.
 *
 * Tests and fuzz targets answer for the disk and the kernel.
 */
#ifndef SUPERVISORD_IMPORT_HOST_H
#define SUPERVISORD_IMPORT_HOST_H

#include <stdio.h>

#include "base/file.h"
#include "base/net/address.h"

#define IMPORT_HOST_FILE_BYTES 1048576
#define IMPORT_HOST_NAME_BYTES 64
#define IMPORT_HOST_PATH_BYTES 256

/* Functions return 0 or a negative errno. */
struct import_host {
    void *owner;
    char name[IMPORT_HOST_NAME_BYTES]; /* the first part of the host's */
    bool has_script_user;              /* there is a user keepalived_script */
    int (*read_file)(void *owner, const char *path, struct file *ret_file, struct err *err);
    /* Each file that a shell's pattern names, sorted. */
    int (*find_files)(void *owner, const char *pattern,
                      void (*on_match)(void *match_owner, const char *path), void *match_owner);
    /* Where a program is; one with a folder in its name is there or nowhere. */
    int (*find_program)(void *owner, const char *name, char path[IMPORT_HOST_PATH_BYTES]);
    /* The first IPv4 address of an interface that is no single host's. */
    int (*find_address)(void *owner, const char *interface, struct address *ret_address);
    /* Write the mistakes that reghad -t finds in a configuration, a line each. NULL: not asked. */
    void (*find_errors)(void *owner, const char *text, FILE *out);
};

/* This machine. */
struct import_host import_host_local(void);

#endif
