/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * scheduler - the virtual clock, the random numbers, and the order of everything that happens.
 *
 * A step runs one event. reghad's callbacks are events. A program that blocks, such as regha-admin,
 * is a process: a coroutine whose step lasts until it waits. The seed determines all steps.
 */
#ifndef TESTS_SIMULATION_SCHEDULER_H
#define TESTS_SIMULATION_SCHEDULER_H

#include "base/monotime.h"
#include "tests/supervisord/simulation/machine.h"

void sim_scheduler_seed(uint64_t seed);
unsigned sim_random(unsigned limit); /* From 0 to limit - 1. */
bool sim_one_in(unsigned count);
int64_t sim_random_ms(unsigned min_ms, unsigned max_ms); /* Returns nanoseconds. */

int64_t sim_now_ns(void);

/* The machine on which this step runs. NULL in a step of an operator or of the fault injector. */
struct sim_machine *sim_current_machine(void);

/* An event waits while its machine, which may be NULL, is frozen. */
void sim_schedule(struct sim_machine *machine, int64_t delay_ns, void (*run)(void *data),
                  void *data);

/* Runs the next event. */
void sim_scheduler_step(void);

enum sim_process_kind {
    SIM_PROCESS_COMMAND = 1 << 0,
    SIM_PROCESS_WRITER = 1 << 1,
    SIM_PROCESS_STORE = 1 << 2, /* The child in which reghad saves its votes. */
    SIM_PROCESS_INIT = 1 << 3,
    SIM_PROCESS_PERSON = 1 << 4, /* Runs on no machine. */
    SIM_PROCESS_ANY = (1 << 5) - 1,
};

struct sim_process {
    struct sim_machine *machine;
    enum sim_process_kind kind;
    bool is_alive;
    bool is_writing; /* It waits for the disk. */
    int64_t suspended_until_ns;
    void (*run)(void *data);
    void *data;
    const void *awaited; /* The argument of sim_wait_for(). */
    struct sim_stack *stack;
};

/* A process is never freed, so a pointer to it stays valid after its end. */
struct sim_process *sim_process_start(struct sim_machine *machine, enum sim_process_kind kind,
                                      void (*run)(void *data), void *data);

/* Like SIGKILL. A process cannot kill itself. */
void sim_process_kill(struct sim_process *process);

/* Returns a living process of one of the `kinds` on `machine`, or NULL. */
struct sim_process *sim_process_find(const struct sim_machine *machine, unsigned kinds);
bool sim_process_is_any_writing(const struct sim_machine *machine);

struct sim_process *sim_current_process(void); /* NULL in a callback of reghad. */

/* Only a process can wait. */
void sim_sleep(int64_t duration_ns);
void sim_wait_for(const void *object); /* Until sim_wake() with the same object. */
void sim_wake(const void *object);
void sim_process_join(const struct sim_process *process);

/* Runs a callback of reghad on the current machine, where the end of this process cannot cut it short. */
void sim_call(void (*run)(void *data), void *data);

#endif
