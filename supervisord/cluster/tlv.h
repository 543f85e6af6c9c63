/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * tlv - writes and reads the fields in a tag-length-value item of a peer status.
 *
 * Pure: no I/O, clock or global state.
 */
#ifndef SUPERVISORD_CLUSTER_TLV_H
#define SUPERVISORD_CLUSTER_TLV_H

#include "base/net/address.h"

#define TLV_VALUE_BYTES_MAX 512

/*
 * A cursor for reading the value of one tag-length-value (TLV) item in a peer status. Reading past
 * the end yields zeros. Numbers are little-endian.
 */
struct tlv {
    const uint8_t *read_buffer;
    size_t used_bytes, size_bytes;
};

/* The value of an item is collected in `value`, and then moved to `bytes`. */
struct tlv_writer {
    uint8_t *bytes;
    size_t used_bytes, size_bytes;
    uint8_t value[TLV_VALUE_BYTES_MAX];
    size_t value_bytes;
};

void tlv_put_bytes(struct tlv_writer *writer, const void *bytes, size_t length_bytes);

void tlv_put_number(struct tlv_writer *writer, uint64_t number, size_t length_bytes);

/*
 * Writes the time since an event as 32-bit milliseconds, capped at 49 days. A negative `age_ns`
 * means that the event never happened.
 */
void tlv_put_age(struct tlv_writer *writer, int64_t age_ns);

/*
 * A string ends at a NUL or at the end of the item. tlv_get_text() truncates it to fit, and needs a
 * zeroed `text` buffer.
 */
void tlv_put_text(struct tlv_writer *writer, const char *text);

/* Reads a little-endian number of up to 4 bytes. */
uint32_t tlv_get_number(struct tlv *tlv, size_t length_bytes);

int64_t tlv_get_age(struct tlv *tlv);

void tlv_get_text(struct tlv *tlv, char *text, size_t size_bytes);

uint64_t tlv_get_u64(struct tlv *tlv);

/*
 * An address is encoded as a family byte and the address bytes. The caller of tlv_get_address()
 * reads the family byte first. The result has family 0 if the family is unknown or the item is
 * truncated.
 */
void tlv_put_address(struct tlv_writer *writer, const struct address *address);

struct address tlv_get_address(struct tlv *tlv, uint8_t family);

#endif
