/* SPDX-License-Identifier: GPL-2.0-or-later */
/* name_lookup - checks whether a DNS name leads to this cluster. It blocks. */
#ifndef SUPERVISORD_SETTINGS_NAME_LOOKUP_H
#define SUPERVISORD_SETTINGS_NAME_LOOKUP_H

struct settings;

enum name_lookup_result {
    NAME_LOOKUP_VIP, /* One of the name's addresses is a VIP. */
    NAME_LOOKUP_OTHER_HOST,
    NAME_LOOKUP_FAILED,
};

enum name_lookup_result name_lookup_run(const struct settings *settings, const char *name);

#endif
