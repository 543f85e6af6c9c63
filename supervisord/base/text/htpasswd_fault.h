/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * text/htpasswd_fault - finds what makes an htpasswd file mean less to the registry than an editor shows.
 *
 * Pure: no I/O, clock or global state. See parseHTPasswd() in Distribution's registry/auth/htpasswd.
 */
#ifndef SUPERVISORD_BASE_TEXT_HTPASSWD_FAULT_H
#define SUPERVISORD_BASE_TEXT_HTPASSWD_FAULT_H

#include <stddef.h>

struct htpasswd_fault {
    const char *reason; /* The cause, its effect and the remedy; NULL if there is no fault. */
    unsigned line;
    bool is_fatal; /* The registry cannot use the file at all. */
};

/* Returns the first fatal fault, or else the first other one. A NUL follows the `length` bytes. */
struct htpasswd_fault htpasswd_fault_find(const char *text, size_t length);

/* Whether a CR without LF precedes a user's name in the first `length` bytes. */
bool htpasswd_fault_has_bare_carriage_return(const char *text, size_t length);

#endif
