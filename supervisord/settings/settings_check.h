/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * settings_check - what no key can judge alone: names that must differ or be known, inequalities.
 *
 * Pure. Works on completed settings and says what is wrong and where; settings_faults.h has the
 * sentences, which settings_judge.c writes. A value that its key has refused is zero or empty here,
 * and is passed over. Source: RFC 9568 sections 5.1.2, 5.2 and 6.1, RFC 3768 section 5.3.7, RFC
 * 2338 section 5.3.6.
 */
#ifndef SUPERVISORD_SETTINGS_CHECK_H
#define SUPERVISORD_SETTINGS_CHECK_H

#include "supervisord/settings/settings_model.h"

#define REFUSED(name, sentence) SETTINGS_FAULT_##name,
#define WARNED(name, sentence)  SETTINGS_FAULT_##name,
enum settings_fault {
#include "supervisord/settings/settings_faults.h"
    SETTINGS_FAULTS, /* none */
};
#undef REFUSED
#undef WARNED

struct settings_finding {
    enum settings_fault fault;
    const void *field; /* of the settings: what is wrong */
    const void *other; /* what it is compared with; NULL: nothing */
};

/* The findings so far; `count` goes on when `room` is full. */
struct settings_check {
    const struct settings *settings;
    struct settings_finding *findings;
    size_t room;
    size_t count;
    uint8_t seen[1 << 15]; /* a bit for the hash of each virtual address so far */
};

static inline void settings_check_find(struct settings_check *check, enum settings_fault fault,
                                       const void *field, const void *other)
{
    if (check->count < check->room)
        check->findings[check->count] = (struct settings_finding){fault, field, other};
    check->count++;
}

/*
 * Judge completed settings. Fills up to `room` findings and returns how many there are, which may
 * be more.
 */
size_t settings_check_all(const struct settings *settings, struct settings_finding *findings,
                          size_t room);

/* Its parts: what the versions of VRRP and the families ask of a node and of a virtual router; */
void settings_check_vrrp_node(struct settings_check *check, const struct settings_node *node);
void settings_check_vrrp_router(struct settings_check *check, size_t at);

/* which keys belong to which type of probe, and what they must look like, but for its url; */
void settings_check_probe_keys(struct settings_check *check, const struct probe_params *probe);

/*
 * and which variables a registry may be given: none that overrules what regha reads of its
 * configuration, for the probes would ask where it does not listen. `text` is one of its own.
 */
enum settings_fault settings_check_environment_variable(const struct settings_registry *registry,
                                                        const char *text);

/* Why the key of the field at `offset` is none of the probe's type; SETTINGS_FAULTS: it is one. */
enum settings_fault settings_check_probe_owner(const struct probe_params *probe, size_t offset);

#endif
