/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * choice - decides whether a new cluster gets regha's build of Distribution 3.
 *
 * Pure: no I/O, clock or global state.
 */
#ifndef SUPERVISORD_SETUP_PLAN_REGISTRY_CHOICE_H
#define SUPERVISORD_SETUP_PLAN_REGISTRY_CHOICE_H

struct setup_registry_facts {
    bool has_version_3; /* That build is installed. */
    bool has_version_2;
    bool has_fresh_config; /* Setup writes config.yml. */
    /* The cluster takes over from a registry whose images, clients or settings may need 2.8. */
    bool continues_version_2;
};

bool setup_registry_choice_is_version_3(const struct setup_registry_facts *facts);

#endif
