/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The fortified longjmp() refuses to jump to another stack. */
#undef _FORTIFY_SOURCE

#include "tests/supervisord/simulation/scheduler.h"

#include <assert.h>
#include <setjmp.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <ucontext.h>

#include "base/macro.h"
#include "tests/supervisord/simulation/system_calls.h"

#define EVENTS_MAX    (1 << 16)
#define PROCESSES_MAX 128
#define STACK_BYTES   (2 * 1024 * 1024)

struct event {
    int64_t at_ns;
    uint64_t serial; /* Orders the events of the same time. */
    struct sim_machine *machine;
    void (*run)(void *data);
    void *data;
};

struct sim_stack {
    void *memory;
    bool has_started;
    jmp_buf registers;
    struct sim_stack *next_unused;
};

static uint64_t random_state, next_serial;
static int64_t now_ns;
static struct event heap[EVENTS_MAX];
static size_t event_count;
static struct sim_machine *current_machine;
static struct sim_process *current_process, *processes[PROCESSES_MAX];
static size_t process_count;
static struct sim_stack *unused_stacks;

/* Random numbers. */

void sim_scheduler_seed(uint64_t seed)
{
    random_state = seed << 32;
}

/* SplitMix64. */
unsigned sim_random(unsigned limit)
{
    uint64_t bits = random_state += UINT64_C(0x9e3779b97f4a7c15);

    bits = (bits ^ (bits >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
    bits = (bits ^ (bits >> 27)) * UINT64_C(0x94d049bb133111eb);
    return (unsigned)(((bits >> 32) * limit) >> 32);
}

bool sim_one_in(unsigned count)
{
    return sim_random(count) == 0;
}

int64_t sim_random_ms(unsigned min_ms, unsigned max_ms)
{
    return min_ms * NS_PER_MS + sim_random((max_ms - min_ms) * 1000) * NS_PER_US;
}

/* Events. */

int64_t sim_now_ns(void)
{
    return now_ns;
}

struct sim_machine *sim_current_machine(void)
{
    return current_machine;
}

static bool is_earlier(const struct event *a, const struct event *b)
{
    return a->at_ns == b->at_ns ? a->serial < b->serial : a->at_ns < b->at_ns;
}

void sim_schedule(struct sim_machine *machine, int64_t delay_ns, void (*run)(void *data),
                  void *data)
{
    const struct event event = {now_ns + MAX(delay_ns, 0), next_serial++, machine, run, data};
    size_t hole = event_count++;

    assert(event_count <= EVENTS_MAX);
    for (; hole > 0 && is_earlier(&event, &heap[(hole - 1) / 2]); hole = (hole - 1) / 2)
        heap[hole] = heap[(hole - 1) / 2];
    heap[hole] = event;
}

static struct event take_first_event(void)
{
    assert(event_count > 0);
    const struct event first = heap[0], last = heap[--event_count];
    size_t hole = 0;

    for (size_t child = 1; child < event_count; hole = child, child = 2 * child + 1) {
        if (child + 1 < event_count && is_earlier(&heap[child + 1], &heap[child]))
            child++;
        if (is_earlier(&last, &heap[child]))
            break;
        heap[hole] = heap[child];
    }
    heap[hole] = last;
    return first;
}

void sim_scheduler_step(void)
{
    struct event event = take_first_event();

    now_ns = event.at_ns;
    while (event.machine && event.machine->frozen_until_ns > now_ns) {
        sim_schedule(event.machine, event.machine->frozen_until_ns - now_ns, event.run, event.data);
        event = take_first_event();
        now_ns = event.at_ns;
    }
    current_machine = event.machine;
    event.run(event.data);
}

/* Switching stacks. It uses _longjmp(), because swapcontext() makes a system call. */

/* These are NULL without AddressSanitizer, which must know the bounds of the current stack. */
__attribute__((weak)) void __sanitizer_start_switch_fiber(void **fake_stack, const void *bottom,
                                                          size_t size);
__attribute__((weak)) void __sanitizer_finish_switch_fiber(void *fake_stack, const void **bottom,
                                                           size_t *size);
__attribute__((weak)) void __asan_unpoison_memory_region(const volatile void *start, size_t size);

static jmp_buf scheduler_registers;
static const void *scheduler_stack;
static size_t scheduler_stack_bytes;

static void announce_switch(void **fake_stack, const void *bottom, size_t size_bytes)
{
    if (__sanitizer_start_switch_fiber)
        __sanitizer_start_switch_fiber(fake_stack, bottom, size_bytes);
}

static void confirm_switch(void *fake_stack, const void **ret_bottom, size_t *ret_size_bytes)
{
    if (__sanitizer_finish_switch_fiber)
        __sanitizer_finish_switch_fiber(fake_stack, ret_bottom, ret_size_bytes);
}

static void switch_to_scheduler(void)
{
    void *fake_stack = NULL;

    if (_setjmp(current_process->stack->registers) == 0) {
        announce_switch(current_process->is_alive ? &fake_stack : NULL, scheduler_stack,
                        scheduler_stack_bytes);
        _longjmp(scheduler_registers, 1);
    }
    confirm_switch(fake_stack, NULL, NULL);
}

static void enter_process(void)
{
    confirm_switch(NULL, &scheduler_stack, &scheduler_stack_bytes);
    current_process->run(current_process->data);
    current_process->is_alive = false;
    switch_to_scheduler();
}

static void jump_to(struct sim_stack *stack)
{
    static ucontext_t context;

    if (stack->has_started)
        _longjmp(stack->registers, 1);
    stack->has_started = true;
    getcontext(&context);
    context.uc_stack = (stack_t){.ss_sp = stack->memory, .ss_size = STACK_BYTES};
    makecontext(&context, enter_process, 0);
    setcontext(&context);
}

static void switch_to_current_process(void)
{
    static void *fake_stack;

    if (_setjmp(scheduler_registers) == 0) {
        announce_switch(&fake_stack, current_process->stack->memory, STACK_BYTES);
        jump_to(current_process->stack);
    }
    confirm_switch(fake_stack, NULL, NULL);
}

static struct sim_stack *take_stack(void)
{
    struct sim_stack *stack = unused_stacks;

    if (stack) {
        unused_stacks = stack->next_unused;
        stack->has_started = false;
        if (__asan_unpoison_memory_region)
            __asan_unpoison_memory_region(stack->memory, STACK_BYTES);
        return stack;
    }
    stack = calloc(1, sizeof(*stack));
    assert(stack);
    stack->memory =
        mmap(NULL, STACK_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    assert(stack->memory != MAP_FAILED);
    (void)mprotect(stack->memory, 64 * 1024, PROT_NONE); /* Turns an overflow into a crash. */
    return stack;
}

/* Processes. */

static void end_process(struct sim_process *process)
{
    size_t i = 0;

    while (processes[i] != process)
        i++;
    processes[i] = processes[--process_count];
    process->is_alive = false;
    process->stack->next_unused = unused_stacks;
    unused_stacks = process->stack;
    sim_system_calls_close_all(process);
    sim_wake(process);
}

static void resume(void *data)
{
    struct sim_process *process = data;

    if (!process->is_alive)
        return;
    if (process->suspended_until_ns > now_ns) {
        sim_schedule(process->machine, process->suspended_until_ns - now_ns, resume, process);
        return;
    }
    current_process = process;
    switch_to_current_process();
    current_process = NULL;
    if (!process->is_alive)
        end_process(process);
}

struct sim_process *sim_process_start(struct sim_machine *machine, enum sim_process_kind kind,
                                      void (*run)(void *data), void *data)
{
    struct sim_process *process = malloc(sizeof(*process));

    assert(process && process_count < PROCESSES_MAX);
    *process = (struct sim_process){.machine = machine,
                                    .kind = kind,
                                    .is_alive = true,
                                    .run = run,
                                    .data = data,
                                    .stack = take_stack()};
    processes[process_count++] = process;
    sim_schedule(machine, sim_random_ms(1, 10), resume, process);
    return process;
}

void sim_process_kill(struct sim_process *process)
{
    assert(process != current_process);
    if (process->is_alive)
        end_process(process);
}

struct sim_process *sim_process_find(const struct sim_machine *machine, unsigned kinds)
{
    for (size_t i = 0; i < process_count; i++)
        if (processes[i]->machine == machine && (processes[i]->kind & kinds))
            return processes[i];
    return NULL;
}

bool sim_process_is_any_writing(const struct sim_machine *machine)
{
    for (size_t i = 0; i < process_count; i++)
        if (processes[i]->machine == machine && processes[i]->is_writing)
            return true;
    return false;
}

struct sim_process *sim_current_process(void)
{
    return current_process;
}

void sim_sleep(int64_t duration_ns)
{
    assert(current_process && "a callback of reghad must not block");
    sim_schedule(current_machine, duration_ns, resume, current_process);
    switch_to_scheduler();
}

void sim_wait_for(const void *object)
{
    assert(current_process && "a callback of reghad must not block");
    current_process->awaited = object;
    switch_to_scheduler();
}

void sim_wake(const void *object)
{
    for (size_t i = 0; i < process_count; i++) {
        if (processes[i]->awaited != object)
            continue;
        processes[i]->awaited = NULL;
        sim_schedule(processes[i]->machine, sim_random_ms(0, 1), resume, processes[i]);
    }
}

void sim_process_join(const struct sim_process *process)
{
    while (process->is_alive)
        sim_wait_for(process);
}

void sim_call(void (*run)(void *data), void *data)
{
    struct sim_process *caller = current_process;

    current_process = NULL;
    run(data);
    current_process = caller;
}
