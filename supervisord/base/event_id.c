/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/event_id.h"

#include <stddef.h>
#include <stdint.h>
#include <string.h>

__extension__ typedef unsigned __int128 uint128;

/* The 128-bit constants from the IETF draft "The FNV Non-Cryptographic Hash Algorithm". */
#define FNV128_OFFSET_BASIS (((uint128)0x6c62272e07bb0142 << 64) | 0x62b821756295c58d)
#define FNV128_PRIME        (((uint128)1 << 88) | 0x13b)

int event_id_visible_message_length(const char *message)
{
    return (int)strcspn(message, "\n");
}

const char *event_id_format(const char *message, char text[EVENT_ID_BYTES])
{
    const char *original_wording = strchr(message, '\n');
    uint128 hash = FNV128_OFFSET_BASIS;

    for (message = original_wording ? original_wording + 1 : message; *message != '\0'; message++) {
        hash ^= (unsigned char)*message;
        hash *= FNV128_PRIME;
    }
    for (size_t i = EVENT_ID_BYTES - 1; i-- > 0; hash >>= 4)
        text[i] = "0123456789abcdef"[hash & 0xf];
    text[EVENT_ID_BYTES - 1] = '\0';
    return text;
}
