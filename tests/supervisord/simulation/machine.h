/* SPDX-License-Identifier: GPL-2.0-or-later */
/* machine - the simulated machines, which may or may not be members of the cluster. */
#ifndef TESTS_SIMULATION_MACHINE_H
#define TESTS_SIMULATION_MACHINE_H

#include <stdint.h>

#include "base/net/address.h"

#define SIM_MACHINE_COUNT 5

struct sim_machine {
    unsigned index;
    char name[4], address[ADDRESS_TEXT_BYTES];
    bool is_on;
    bool is_lost; /* The machine stays off until the operator repairs it. */
    bool has_systemd;
    int64_t clock_origin_ns; /* The time at which its monotonic clock was 0. */
    int64_t frozen_until_ns;
    struct sim_disk *disk;
    struct sim_daemon *daemon; /* NULL while reghad is not running. */
};

extern struct sim_machine sim_machines[SIM_MACHINE_COUNT];

/* A set of machines has one bit for each. `break` does not leave the loop over a set. */
#define SIM_ALL_MACHINES ((1u << SIM_MACHINE_COUNT) - 1)
#define SIM_FOR_EACH_MACHINE(machine, set)                                                         \
    for (unsigned machine##_rest = (set); machine##_rest != 0;                                     \
         machine##_rest &= machine##_rest - 1)                                                     \
        for (struct sim_machine *machine = &sim_machines[__builtin_ctz(machine##_rest)]; machine;  \
             machine = NULL)

static inline unsigned sim_machine_bit(const struct sim_machine *machine)
{
    return 1u << machine->index;
}

static inline unsigned sim_machine_count(unsigned set)
{
    return (unsigned)__builtin_popcount(set);
}

static inline bool sim_machine_is_majority(unsigned set, unsigned nodes)
{
    return 2 * sim_machine_count(set & nodes) > sim_machine_count(nodes);
}

void sim_machine_init_all(void);

struct sim_machine *sim_machine_pick(unsigned set); /* Returns NULL if the set is empty. */
unsigned sim_machine_pick_set(unsigned set, unsigned count);
const char *sim_machine_format_set(unsigned set); /* Valid until the next call. */

/* Does nothing if the machine is on or lost. */
void sim_machine_boot(struct sim_machine *machine);
void sim_machine_power_off(struct sim_machine *machine);

/* Starts regha-sync.service, unless it is running. */
void sim_machine_start_writer(struct sim_machine *machine);

#endif
