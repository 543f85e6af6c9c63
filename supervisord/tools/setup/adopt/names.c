/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/names.h"

#include <fnmatch.h>
#include <string.h>

static bool is_valid_for(const char *certified, const char *name)
{
    return certified[0] == '*' ? strcasecmp(certified + 1, strchrnul(name, '.')) == 0
                               : strcasecmp(certified, name) == 0;
}

/* In nginx, ".example.org" stands for example.org and *.example.org. */
static bool is_served_as(const char *server_name, const char *name)
{
    if (server_name[0] != '.')
        return fnmatch(server_name, name, FNM_CASEFOLD) == 0;
    const size_t length = strlen(name), suffix_length = strlen(server_name);
    return strcasecmp(name, server_name + 1) == 0 ||
           (length > suffix_length && strcasecmp(name + length - suffix_length, server_name) == 0);
}

void setup_adopt_names_add_common(const char *const *site_names,
                                  const struct admin_ca_names *certified,
                                  struct admin_ca_names *names)
{
    struct err ignored_err;

    for (; *site_names; site_names++) {
        for (size_t i = 0; i < certified->count; i++) {
            const char *name = certified->names[i];

            if (is_served_as(*site_names, name) || is_valid_for(name, *site_names))
                (void)admin_ca_add_name(names, name, &ignored_err);
        }
    }
}

bool setup_adopt_names_cover(const struct admin_ca_names *names, const char *name)
{
    for (size_t i = 0; i < names->count; i++)
        if (is_valid_for(names->names[i], name))
            return true;
    return false;
}
