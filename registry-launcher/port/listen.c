/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/port/listen.h"

#include <stddef.h>
#include <string.h>

static bool parse_port(const char *text, uint16_t *ret_port)
{
    uint32_t port = 0;

    if (*text == '\0')
        return false;
    for (; *text != '\0'; text++) {
        if (*text < '0' || *text > '9')
            return false;
        port = port * 10 + (uint32_t)(*text - '0');
        if (port > UINT16_MAX)
            return false;
    }
    *ret_port = (uint16_t)port;
    return port > 0;
}

bool registry_listen_parse(const char *text, struct registry_listen_address *ret_address)
{
    struct registry_listen_address listen_address = {.port = 0};
    size_t length = strlen(text);

    while (length > 0 && text[length - 1] != ':')
        length--;
    if (length == 0 || length > sizeof(listen_address.host) ||
        !parse_port(text + length, &listen_address.port))
        return false;
    length--; /* Exclude the colon from the host part. */
    if (length >= 2 && text[0] == '[' && text[length - 1] == ']') {
        text++;
        length -= 2;
    }
    memcpy(listen_address.host, text, length);
    *ret_address = listen_address;
    return true;
}
