/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * wire - structs of fixed layout as bytes between two processes, of one host or of two.
 *
 * Pure. A message is a struct, and a wire_layout its table of fields: by this table wire_encode()
 * and wire_decode() write and read it, and check its ranges. Layouts are constants in the message.c
 * of the process that serves a channel. Integers travel little endian. A decoder never reads beyond
 * the bytes that it was given.
 *
 * The processes of one host are of one version, and their layouts exact. Nodes are upgraded one by
 * one, so what travels between them, or is kept for the next version, ends with WIRE_GROWS: a new
 * field goes behind all others; one of an array's members, too, in the same array once more. An
 * older reader passes over it, and of an older writer it is zero. No field ever changes its width,
 * its limit or its meaning.
 */
#ifndef SUPERVISORD_BASE_IPC_WIRE_H
#define SUPERVISORD_BASE_IPC_WIRE_H

#include <stddef.h>
#include <stdint.h>

#include "base/macro.h"

#define WIRE_MESSAGE_BYTES 4096
#define WIRE_HEADER_BYTES  4 /* type, version, 16 bits of body length */

enum wire_kind {
    WIRE_KIND_BOOL,  /* one byte, 0 or 1 */
    WIRE_KIND_INT,   /* of `size` bytes 1, 2, 4 or 8; at most `max` when taken as unsigned */
    WIRE_KIND_TEXT,  /* char[size], ends with NUL inside; only the used part travels */
    WIRE_KIND_BYTES, /* uint8_t[size] */
    WIRE_KIND_ARRAY, /* `max` structs of `size` bytes, of which the uint8_t at `count_offset` are used */
    WIRE_KIND_BLOCK, /* like BYTES, but only the first uint16_t at `count_offset` bytes travel */
};

struct wire_field {
    enum wire_kind kind;
    size_t offset;
    size_t size;
    uint64_t max;
    size_t count_offset;
    const struct wire_field *members; /* of an ARRAY; ended by a field of size 0 */
};

struct wire_layout {
    uint8_t type;    /* unique on its channel, 16 and above; below are the channel's own */
    uint8_t version; /* another one is refused */
    size_t struct_bytes;
    const struct wire_field *fields; /* ended by a field of size 0 */
    const char *name;
};

#define WIRE_FIELD_OF(owner, name) offsetof(struct owner, name), sizeof(((struct owner *)0)->name)
#define WIRE_BOOL(owner, name)                                                                     \
    {                                                                                              \
        WIRE_KIND_BOOL, WIRE_FIELD_OF(owner, name), 1, 0, NULL                                     \
    }
#define WIRE_INT(owner, name)                                                                      \
    {                                                                                              \
        WIRE_KIND_INT, WIRE_FIELD_OF(owner, name), UINT64_MAX, 0, NULL                             \
    }
#define WIRE_UPTO(owner, name, most)                                                               \
    {                                                                                              \
        WIRE_KIND_INT, WIRE_FIELD_OF(owner, name), most, 0, NULL                                   \
    }
#define WIRE_TEXT(owner, name)                                                                     \
    {                                                                                              \
        WIRE_KIND_TEXT, WIRE_FIELD_OF(owner, name), 0, 0, NULL                                     \
    }
#define WIRE_BYTES(owner, name)                                                                    \
    {                                                                                              \
        WIRE_KIND_BYTES, WIRE_FIELD_OF(owner, name), 0, 0, NULL                                    \
    }
#define WIRE_BLOCK(owner, name, used)                                                              \
    {                                                                                              \
        WIRE_KIND_BLOCK, WIRE_FIELD_OF(owner, name), 0, offsetof(struct owner, used), NULL         \
    }
#define WIRE_ARRAY(owner, name, used, fields)                                                      \
    {                                                                                              \
        WIRE_KIND_ARRAY, offsetof(struct owner, name), sizeof(((struct owner *)0)->name[0]),       \
            ARRAY_SIZE(((struct owner *)0)->name), offsetof(struct owner, used), fields            \
    }
#define WIRE_END                                                                                   \
    {                                                                                              \
        WIRE_KIND_BOOL, 0, 0, 0, 0, NULL                                                           \
    }

/* The end for now; not of an array's members. */
#define WIRE_GROWS                                                                                 \
    {                                                                                              \
        WIRE_KIND_BOOL, 0, 0, 1, 0, NULL                                                           \
    }

/* Fields of struct address, for arrays of them. */
extern const struct wire_field wire_address_fields[];

/*
 * Header and body of `value` into `bytes`; returns the length, or -EMSGSIZE if it needs more than
 * `size_bytes`, or -EINVAL if a field of `value` breaks its own layout (our mistake).
 */
int wire_encode(const struct wire_layout *layout, const void *value, uint8_t *bytes,
                size_t size_bytes);

/*
 * Decode into `value`, a struct of `value_bytes`, which must be the layout's. Parts that do not
 * travel (unused members, the rest of a text) are zero. Returns 0; -EPROTONOSUPPORT: another
 * version; or -EPROTO: another type, a length that is not exactly the body's, a field that is cut,
 * a number above its limit. `value` is then all zero.
 */
int wire_decode(const struct wire_layout *layout, const uint8_t *bytes, size_t length_bytes,
                void *value, size_t value_bytes);

#endif
