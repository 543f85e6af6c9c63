/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ipc/wire - serializes fixed-layout structs for other processes, on this host or another.
 *
 * Pure: no I/O, clock or global state. A message is a struct, and its wire_layout is a table of its
 * fields. wire_encode() and wire_decode() use the table to convert the struct and to check its
 * ranges. Each server process defines its layouts in its message.c. Integers are encoded little
 * endian. The decoder never reads past its input.
 *
 * The processes of one host have the same version, so their layouts must match exactly. Nodes are
 * upgraded one at a time, so a layout that is sent between nodes or stored on disk must be
 * extensible: its field list ends with WIRE_END_OF_EXTENSIBLE_FIELDS. These rules apply to such a
 * layout:
 * - A new field is appended after all others. An older reader skips it, and it is zero in a message
 *   from an older writer.
 * - To add a member to an array's elements, list the array again at the end, with the new member.
 * - No field may ever change its width, limit or meaning.
 */
#ifndef SUPERVISORD_BASE_IPC_WIRE_H
#define SUPERVISORD_BASE_IPC_WIRE_H

#include <stddef.h>
#include <stdint.h>

#include "base/macro.h"

#define WIRE_MESSAGE_BYTES_MAX 4096
#define WIRE_HEADER_BYTES      4 /* Type, version and a 16-bit body length. */

enum wire_field_kind {
    WIRE_KIND_BOOL,  /* One byte, 0 or 1. */
    WIRE_KIND_INT,   /* `size` is 1, 2, 4 or 8 bytes; the unsigned value is at most `max`. */
    WIRE_KIND_TEXT,  /* A NUL-terminated char[size]; only the used part is encoded. */
    WIRE_KIND_BYTES, /* A fixed-size uint8_t[size], encoded in full. */
    /*
     * Up to `max` structs of `size` bytes; the uint8_t at `element_count_offset` is the number in
     * use.
     */
    WIRE_KIND_ARRAY,
    /*
     * Like WIRE_KIND_BYTES, but of variable length: the uint16_t at `element_count_offset` is the
     * number of bytes in use.
     */
    WIRE_KIND_VARIABLE_BYTES,
};

struct wire_field {
    enum wire_field_kind kind;
    size_t offset;
    size_t size;
    uint64_t max;
    size_t element_count_offset;
    /* Element fields of a WIRE_KIND_ARRAY, terminated by a field of size 0. */
    const struct wire_field *element_fields;
};

struct wire_layout {
    /*
     * Message type. It is unique on its channel and at least 16; lower values are reserved for the
     * channel's control messages.
     */
    uint8_t type;
    uint8_t version; /* Messages of any other version are rejected. */
    size_t struct_bytes;
    /* The struct's fields; the list ends with an entry of size 0. */
    const struct wire_field *fields;
    const char *name;
};

#define WIRE_OFFSET_AND_SIZE(struct_tag, name)                                                     \
    offsetof(struct struct_tag, name), sizeof(((struct struct_tag *)0)->name)
#define WIRE_BOOL_FIELD(struct_tag, name)                                                          \
    {                                                                                              \
        WIRE_KIND_BOOL, WIRE_OFFSET_AND_SIZE(struct_tag, name), 1, 0, NULL                         \
    }
#define WIRE_INT_FIELD(struct_tag, name)                                                           \
    {                                                                                              \
        WIRE_KIND_INT, WIRE_OFFSET_AND_SIZE(struct_tag, name), UINT64_MAX, 0, NULL                 \
    }
#define WIRE_BOUNDED_INT_FIELD(struct_tag, name, max_value)                                        \
    {                                                                                              \
        WIRE_KIND_INT, WIRE_OFFSET_AND_SIZE(struct_tag, name), max_value, 0, NULL                  \
    }
#define WIRE_TEXT_FIELD(struct_tag, name)                                                          \
    {                                                                                              \
        WIRE_KIND_TEXT, WIRE_OFFSET_AND_SIZE(struct_tag, name), 0, 0, NULL                         \
    }
#define WIRE_BYTES_FIELD(struct_tag, name)                                                         \
    {                                                                                              \
        WIRE_KIND_BYTES, WIRE_OFFSET_AND_SIZE(struct_tag, name), 0, 0, NULL                        \
    }
#define WIRE_VARIABLE_BYTES_FIELD(struct_tag, name, count_member)                                  \
    {                                                                                              \
        WIRE_KIND_VARIABLE_BYTES, WIRE_OFFSET_AND_SIZE(struct_tag, name), 0,                       \
            offsetof(struct struct_tag, count_member), NULL                                        \
    }
#define WIRE_ARRAY_FIELD(struct_tag, name, count_member, fields)                                   \
    {                                                                                              \
        WIRE_KIND_ARRAY, offsetof(struct struct_tag, name),                                        \
            sizeof(((struct struct_tag *)0)->name[0]), ARRAY_SIZE(((struct struct_tag *)0)->name), \
            offsetof(struct struct_tag, count_member), fields                                      \
    }
#define WIRE_END_OF_FIELDS                                                                         \
    {                                                                                              \
        WIRE_KIND_BOOL, 0, 0, 0, 0, NULL                                                           \
    }

/*
 * Terminates a field list to which later versions may append fields. Not allowed for the fields of
 * an array element.
 */
#define WIRE_END_OF_EXTENSIBLE_FIELDS                                                              \
    {                                                                                              \
        WIRE_KIND_BOOL, 0, 0, 1, 0, NULL                                                           \
    }

/* Fields of struct address, for arrays of addresses. */
extern const struct wire_field wire_address_fields[];

/*
 * Encodes the header and body of `value` into `bytes`. Returns the length, -EMSGSIZE if it needs
 * more than `size_bytes`, or -EINVAL if a field violates the layout (a bug in the caller).
 */
int wire_encode(const struct wire_layout *layout, const void *value, uint8_t *bytes,
                size_t size_bytes);

/*
 * Decodes into `value`, whose size `value_bytes` must match the layout. Parts that are not encoded
 * (unused elements, the rest of a string) are zeroed. Returns 0, -EPROTONOSUPPORT for another
 * version, or -EPROTO for a wrong type or length, a truncated field or a number above its limit.
 * After an error `value` is all zero.
 */
int wire_decode(const struct wire_layout *layout, const uint8_t *bytes, size_t length_bytes,
                void *value, size_t value_bytes);

#endif
