/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/health/code.h"

#include <string.h>

#define CODE_ROW(suffix, name, hint) {name, hint},

static const struct {
    const char *name, *hint;
} codes[HEALTH_CODE_COUNT] = {HEALTH_CODE_TABLE(CODE_ROW)};

const char *health_code_name(enum health_code code)
{
    return codes[code].name;
}

const char *health_code_hint(enum health_code code)
{
    return codes[code].hint;
}

enum health_code health_code_find(const char *name)
{
    enum health_code code = 0;

    while (code < HEALTH_CODE_COUNT && strcmp(codes[code].name, name) != 0)
        code++;
    return code;
}
