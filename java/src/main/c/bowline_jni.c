/*
 * The native methods of bowline.Native. Each calls one function of the C API, with addresses and numbers as jlong.
 * Java checks the handles before it calls, and reads the structs and strings itself.
 */
#include <dlfcn.h>
#include <jni.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "bowline/batch.h"
#include "bowline/bowline.h"
#include "bowline/items.h"
#include "bowline/journal.h"
#include "bowline/testing.h"
#include "bowline/topic.h"
#include "bowline/topic_list.h"

#define P(address) ((void*)(intptr_t)(address))
#define U(number) ((uint64_t)(number))
#define METHOD(name, ...) JNIEXPORT jlong JNICALL Java_bowline_Native_##name(JNIEnv* env, jclass type, __VA_ARGS__)
#define RETURN(call) \
    { return (jlong)(call); }
#define VOID(call) \
    { return (call), 0; }

/* ---- methods that do not fit METHOD ---- */

/* NOLINTBEGIN(readability-identifier-naming): JNI chooses the names */
JNIEXPORT jobject JNICALL Java_bowline_Native_window(JNIEnv* env, jclass type, jlong address, jint length) {
    return (*env)->NewDirectByteBuffer(env, P(address), length);
}

JNIEXPORT jlong JNICALL Java_bowline_Native_lastError(JNIEnv* env, jclass type) { return (jlong)bowline_last_error(); }

JNIEXPORT jlong JNICALL Java_bowline_Native_version(JNIEnv* env, jclass type) { return (jlong)bowline_version(); }

JNIEXPORT jlong JNICALL Java_bowline_Native_steadyTime(JNIEnv* env, jclass type) { return bowline_steady_time_ns(); }

JNIEXPORT jlong JNICALL Java_bowline_Native_systemTime(JNIEnv* env, jclass type) { return bowline_system_time_ns(); }
/* NOLINTEND(readability-identifier-naming) */

/* ---- methods that make several calls ---- */

METHOD(addressUnlessSet, jobject buffer, jobject field) {
    jobject value = (*env)->GetObjectField(env, buffer, (*env)->FromReflectedField(env, field));
    return value != NULL ? 0 : (jlong)(*env)->GetDirectBufferAddress(env, buffer);
}

METHOD(symbolKeyOfString, jstring symbol) {
    const char* const text = (*env)->GetStringUTFChars(env, symbol, NULL);
    if (text == NULL) {
        return 0; /* with an OutOfMemoryError */
    }
    const uint64_t key = bowline_symbol_key(text, strlen(text));
    (*env)->ReleaseStringUTFChars(env, symbol, text);
    return (jlong)key;
}

/* `words` has the kind, first and last of each event. The library refuses a fifth, so no more are passed. */
METHOD(publisherSendWithIngestEvents, jlong topic, jlong data, jlong length, jlongArray words) {
    bowline_event events[5] = {0};
    const bowline_event* pointers[5] = {0};
    size_t count = 0;
    for (; count != 5 && (jsize)(3 * count) < (*env)->GetArrayLength(env, words); ++count) {
        jlong fields[3] = {0};
        (*env)->GetLongArrayRegion(env, words, (jsize)(3 * count), 3, fields);
        events[count] = (bowline_event){.kind = (uint32_t)fields[0], .first = U(fields[1]), .last = U(fields[2])};
        pointers[count] = &events[count];
    }
    uint64_t number = 0;
    const bowline_status status =
        bowline_publisher_send_with_ingest_events(P(topic), P(data), U(length), pointers, count, &number);
    return status == BOWLINE_OK ? (jlong)number : -(jlong)status;
}

METHOD(logQueueCreate, jlong config) {
    bowline_log_queue* queue = NULL;
    bowline_status status = bowline_log_queue_create(&queue);
    if (status == BOWLINE_OK) {
        status = bowline_config_set_log_queue(P(config), queue);
    }
    if (status != BOWLINE_OK) {
        bowline_log_queue_destroy(queue);
        return -(jlong)status;
    }
    return (jlong)queue;
}

/* ---- callbacks, each of which passes the address of its struct to a LongConsumer ---- */

struct Callback {
    JNIEnv* env;
    jobject consumer;
    jmethodID accept;
    jthrowable thrown; /* the first exception, which does not end the library's call */
};

static struct Callback begin_callbacks(JNIEnv* env, jobject consumer) {
    jmethodID accept = (*env)->GetMethodID(env, (*env)->GetObjectClass(env, consumer), "accept", "(J)V");
    return (struct Callback){.env = env, .consumer = consumer, .accept = accept};
}

static void call_back(struct Callback* callback, const void* argument) {
    JNIEnv* const env = callback->env;
    (*env)->CallVoidMethod(env, callback->consumer, callback->accept, (jlong)argument);
    if ((*env)->ExceptionCheck(env)) {
        if (callback->thrown == NULL) {
            callback->thrown = (*env)->ExceptionOccurred(env);
        }
        (*env)->ExceptionClear(env);
    }
}

static jlong end_callbacks(struct Callback* callback, jlong status) {
    if (callback->thrown != NULL) {
        (*callback->env)->Throw(callback->env, callback->thrown);
    }
    return status;
}

#define LISTING(name, function, Item)                                                                         \
    static void on_##name(void* context, const Item* item) { call_back(context, item); }                      \
    METHOD(name, jlong handle, jobject consumer) {                                                            \
        struct Callback callback = begin_callbacks(env, consumer);                                            \
        return callback.accept == NULL ? BOWLINE_NO_MEMORY                                                    \
                                       : end_callbacks(&callback, function(P(handle), on_##name, &callback)); \
    }

static void on_snapshot(void* callback, const bowline_snapshot* snapshot) { call_back(callback, snapshot); }

METHOD(engineReportSnapshots, jlong engine, jlong topic)
RETURN(bowline_engine_report_snapshots(P(engine), P(topic)))

METHOD(engineLoadSnapshot, jlong engine, jlong topic, jobject consumer) {
    struct Callback callback = begin_callbacks(env, consumer);
    return callback.accept == NULL
               ? BOWLINE_NO_MEMORY
               : end_callbacks(&callback, bowline_engine_load_snapshot(P(engine), P(topic), on_snapshot, &callback));
}

struct Change {
    const char* what;
    int needs_restart;
};

static void on_change(void* callback, const char* what, int needs_restart) {
    const struct Change change = {what, needs_restart};
    call_back(callback, &change);
}

METHOD(engineReload, jlong engine, jlong config, jobject consumer) {
    struct Callback callback = begin_callbacks(env, consumer);
    return callback.accept == NULL
               ? BOWLINE_NO_MEMORY
               : end_callbacks(&callback, bowline_engine_reload(P(engine), P(config), on_change, &callback));
}

/* These two lend the array to the library, because the other replicas wait only for a copy that it makes itself. */
METHOD(engineSaveSnapshot, jlong engine, jlong position, jbyteArray state) {
    const jsize length = (*env)->GetArrayLength(env, state);
    void* const bytes = (*env)->GetPrimitiveArrayCritical(env, state, NULL);
    if (bytes == NULL) {
        return BOWLINE_NO_MEMORY;
    }
    const bowline_status status = bowline_engine_save_snapshot(P(engine), P(position), bytes, U(length));
    (*env)->ReleasePrimitiveArrayCritical(env, state, bytes, JNI_ABORT);
    return status;
}

METHOD(snapshotMoveState, jlong snapshot, jbyteArray to) {
    if (to == NULL) {
        return bowline_snapshot_move_state(P(snapshot), NULL);
    }
    void* const bytes = (*env)->GetPrimitiveArrayCritical(env, to, NULL);
    if (bytes == NULL) {
        return BOWLINE_NO_MEMORY;
    }
    const bowline_status status = bowline_snapshot_move_state(P(snapshot), bytes);
    (*env)->ReleasePrimitiveArrayCritical(env, to, bytes, 0);
    return status;
}

/* A direct buffer that the library reads after the call has returned. */
struct Loan {
    JavaVM* machine;
    jobject buffer;
};

static void end_loan(void* context) {
    const struct Loan loan = *(struct Loan*)context;
    JavaVM* const machine = loan.machine;
    free(context);
    void* env = NULL;
    const int is_foreign = (*machine)->GetEnv(machine, &env, JNI_VERSION_1_8) != JNI_OK;
    if (is_foreign && (*machine)->AttachCurrentThreadAsDaemon(machine, &env, NULL) != JNI_OK) {
        return; /* the JVM is ending */
    }
    (*(JNIEnv*)env)->DeleteGlobalRef(env, loan.buffer);
    if (is_foreign) {
        (*machine)->DetachCurrentThread(machine);
    }
}

METHOD(engineSaveSnapshotWithoutCopy, jlong engine, jlong position, jobject state) {
    struct Loan* const loan = malloc(sizeof *loan);
    if (loan == NULL || (*env)->GetJavaVM(env, &loan->machine) != JNI_OK ||
        (loan->buffer = (*env)->NewGlobalRef(env, state)) == NULL) {
        free(loan);
        return BOWLINE_NO_MEMORY;
    }
    return bowline_engine_save_snapshot_without_copy(P(engine), P(position), (*env)->GetDirectBufferAddress(env, state),
                                                     U((*env)->GetDirectBufferCapacity(env, state)), end_loan, loan);
}

/* A stop stores each message and event in `item`, where Java also finds those of a poll. */
struct Stop {
    struct Callback callback;
    bowline_item* item;
};

static void pass_item(struct Stop* stop, bowline_item item) {
    *stop->item = item;
    call_back(&stop->callback, stop->item);
}

static void on_message(void* stop, const bowline_message* message) {
    pass_item(stop, (bowline_item){.is_event = 0, .as.message = *message});
}

static void on_event(void* stop, const bowline_event* event) {
    pass_item(stop, (bowline_item){.is_event = 1, .as.event = *event});
}

METHOD(stop, jlong engine, jlong linger, jlong item, jobject consumer) {
    struct Stop stop = {begin_callbacks(env, consumer), P(item)};
    const bowline_handler handler = {sizeof handler, &stop, on_message, on_event};
    return stop.callback.accept == NULL
               ? BOWLINE_NO_MEMORY
               : end_callbacks(&stop.callback, bowline_engine_stop(P(engine), &handler, linger));
}

/* A request ends in a later call than the one that has sent it, so its callback uses the consumer of that call. */
static struct Callback** ending_call(void) {
    static _Thread_local struct Callback* innermost;
    return &innermost;
}

struct Ended {
    void* slot;
    uint64_t outcome;
    const void* data;
    size_t length;
};

static void on_reply(void* slot, bowline_outcome outcome, const void* data, size_t length) {
    const struct Ended ended = {slot, outcome, data, length};
    call_back(*ending_call(), &ended);
}

#define ENDING(call)                                                      \
    {                                                                     \
        struct Callback callback = begin_callbacks(env, consumer);        \
        struct Callback* const outer = *ending_call();                    \
        *ending_call() = &callback;                                       \
        const jlong result = callback.accept == NULL ? 0 : (jlong)(call); \
        *ending_call() = outer;                                           \
        return end_callbacks(&callback, result);                          \
    }

/* ---- a simulated world. Its library is not linked, so that only tests need it ---- */

struct Testing {
    void* library;
    bowline_world* world;
    struct Callback callback; /* gets the number of a call: see World.java */
};

static struct Testing* testing(void) {
    static _Thread_local struct Testing of_thread;
    return &of_thread;
}

#define TESTING(function) (__extension__(__typeof__(function)*) dlsym(testing()->library, #function))

/* NOLINTNEXTLINE(readability-identifier-naming): JNI chooses the name */
JNIEXPORT jbyteArray JNICALL Java_bowline_Native_testingOpen(JNIEnv* env, jclass type, jlong path) {
    if (testing()->library == NULL) {
        testing()->library = dlopen(P(path), RTLD_NOW);
    }
    if (testing()->library != NULL && TESTING(bowline_world_begin_fault) != NULL) { /* which 0.6.0 lacks */
        return NULL;
    }
    const char* const why = dlerror(); /* NOLINT(concurrency-mt-unsafe): glibc keeps the text for each thread */
    jbyteArray bytes = (*env)->NewByteArray(env, (jsize)strlen(why));
    if (bytes != NULL) {
        (*env)->SetByteArrayRegion(env, bytes, 0, (jsize)strlen(why), (const jbyte*)why);
    }
    return bytes;
}

static void call_world(intptr_t number) {
    struct Callback callback = testing()->callback;
    call_back(&callback, P(number));
    if (callback.thrown != NULL) { /* World.java catches everything else */
        TESTING(bowline_world_fail)(testing()->world, "the JVM has run out of stack or memory");
    }
}

static void on_start(void* first_call) { call_world((intptr_t)first_call); }
static void on_step(void* first_call) { call_world((intptr_t)first_call + 1); }
static void on_end(void* first_call) { call_world((intptr_t)first_call + 2); }

static int on_condition(void* answer) {
    call_world(0);
    return *(const jlong*)answer != 0;
}

METHOD(worldCreate, jlong seed, jobject consumer) {
    struct Callback callback = begin_callbacks(env, consumer);
    bowline_world* world = NULL;
    const bowline_status status =
        callback.accept == NULL ? BOWLINE_NO_MEMORY : TESTING(bowline_world_create)(U(seed), &world);
    if (status != BOWLINE_OK) {
        return -(jlong)status;
    }
    callback.consumer = (*env)->NewGlobalRef(env, consumer);
    testing()->callback = callback;
    testing()->world = world;
    return (jlong)world;
}

METHOD(worldDestroy, jlong world) {
    const bowline_status status = TESTING(bowline_world_destroy)(P(world));
    if (status == BOWLINE_OK) {
        (*env)->DeleteGlobalRef(env, testing()->callback.consumer);
    }
    return status;
}

METHOD(worldStart, jlong world, jlong node, jlong first_call) {
    const bowline_program program = {sizeof program, P(first_call), on_start, on_step, on_end};
    return TESTING(bowline_world_start)(P(world), P(node), &program);
}

/* ---- calls whose last argument receives a result: they return it, or the negated status ---- */

#define RESULT(Type, function, ...)                                   \
    {                                                                 \
        Type result = 0;                                              \
        const bowline_status status = function(__VA_ARGS__, &result); \
        return status == BOWLINE_OK ? (jlong)result : -(jlong)status; \
    }

/* clang-format off */
METHOD(configLoad, jlong path) RESULT(bowline_config*, bowline_config_load, P(path))
METHOD(configParse, jlong text, jlong source) RESULT(bowline_config*, bowline_config_parse, P(text), P(source))
METHOD(engineStart, jlong config) RESULT(bowline_engine*, bowline_engine_start, P(config))
METHOD(engineBeginPoll, jlong engine, jlong items, jlong limit)
    RESULT(size_t, bowline_engine_begin_poll, P(engine), P(items), U(limit))
METHOD(engineWait, jlong engine, jlong timeout) RESULT(int, bowline_engine_wait, P(engine), timeout)
METHOD(enginePeer, jlong engine, jlong name) RESULT(bowline_peer*, bowline_engine_peer, P(engine), P(name))
METHOD(engineOpenWaker, jlong engine) RESULT(bowline_waker*, bowline_engine_open_waker, P(engine))
METHOD(engineCounters, jlong engine) RESULT(bowline_counters*, bowline_engine_counters, P(engine))
METHOD(enginePublish, jlong engine, jlong name, jlong options)
    RESULT(bowline_publisher*, bowline_engine_publish, P(engine), P(name), P(options))
METHOD(engineSubscribe, jlong engine, jlong pattern, jlong options)
    RESULT(bowline_subscription*, bowline_engine_subscribe, P(engine), P(pattern), P(options))
METHOD(engineView, jlong engine) RESULT(bowline_view*, bowline_engine_view, P(engine))
METHOD(logQueueTake, jlong queue, jlong level) RESULT(const char*, bowline_log_queue_take, P(queue), P(level))
METHOD(requestsCreate, jlong limit) RESULT(bowline_requests*, bowline_requests_create, U(limit))
METHOD(requestsSend, jlong requests, jlong peer, jlong data, jlong length, jlong timeout, jlong slot)
    RESULT(uint64_t, bowline_requests_send, P(requests), P(peer), P(data), U(length), timeout, on_reply, P(slot))
static jlong is_reply(jlong requests, jlong message) RESULT(int, bowline_requests_on_message, P(requests), P(message))
METHOD(requestsOnMessage, jlong requests, jlong message, jobject consumer) ENDING(is_reply(requests, message))

METHOD(peerSend, jlong peer, jlong data, jlong length) RESULT(uint64_t, bowline_peer_send, P(peer), P(data), U(length))
METHOD(peerSendNow, jlong peer, jlong data, jlong length)
    RESULT(uint64_t, bowline_peer_send_now, P(peer), P(data), U(length))
METHOD(peerTryClaim, jlong peer, jlong length) RESULT(void*, bowline_peer_try_claim, P(peer), U(length))
METHOD(peerCommit, jlong peer) RESULT(uint64_t, bowline_peer_commit, P(peer))
METHOD(peerWithdraw, jlong peer, jlong number) RESULT(int, bowline_peer_withdraw, P(peer), U(number))
METHOD(peerOpenSender, jlong peer, jlong bytes) RESULT(bowline_sender*, bowline_peer_open_sender, P(peer), U(bytes))

METHOD(publisherSend, jlong topic, jlong data, jlong length)
    RESULT(uint64_t, bowline_publisher_send, P(topic), P(data), U(length))
METHOD(publisherSendKeyed, jlong topic, jlong key, jlong data, jlong length)
    RESULT(uint64_t, bowline_publisher_send_keyed, P(topic), U(key), P(data), U(length))
METHOD(publisherRetireKey, jlong topic, jlong key, jlong data, jlong length)
    RESULT(uint64_t, bowline_publisher_retire_key, P(topic), U(key), P(data), U(length))
METHOD(publisherTryClaim, jlong topic, jlong length) RESULT(void*, bowline_publisher_try_claim, P(topic), U(length))
METHOD(publisherTryClaimKeyed, jlong topic, jlong key, jlong length)
    RESULT(void*, bowline_publisher_try_claim_keyed, P(topic), U(key), U(length))
METHOD(publisherCommit, jlong topic) RESULT(uint64_t, bowline_publisher_commit, P(topic))
METHOD(publisherOpenSender, jlong topic, jlong bytes)
    RESULT(bowline_sender*, bowline_publisher_open_sender, P(topic), U(bytes))

METHOD(senderSend, jlong sender, jlong data, jlong length, jlong timeout)
    RESULT(uint64_t, bowline_sender_send_within, P(sender), P(data), U(length), timeout)
METHOD(senderSendKeyed, jlong sender, jlong key, jlong data, jlong length, jlong timeout)
    RESULT(uint64_t, bowline_sender_send_keyed_within, P(sender), U(key), P(data), U(length), timeout)
METHOD(senderRetireKey, jlong sender, jlong key, jlong data, jlong length, jlong timeout)
    RESULT(uint64_t, bowline_sender_retire_key, P(sender), U(key), P(data), U(length), timeout)

METHOD(subscriptionAddKeys, jlong subscription, jlong keys, jlong count)
    RESULT(uint64_t, bowline_subscription_add_keys, P(subscription), P(keys), U(count))

METHOD(readerOpen, jlong folder, jlong topic, jlong publisher)
    RESULT(bowline_journal_reader*, bowline_journal_reader_open, P(folder), P(topic), P(publisher))
METHOD(readerOpenLog, jlong path) RESULT(bowline_journal_reader*, bowline_journal_reader_open_log, P(path))
METHOD(mergedOpen, jlong folder, jlong pattern, jlong keys, jlong count)
    RESULT(bowline_merged_reader*, bowline_merged_reader_open, P(folder), P(pattern), P(keys), U(count))

/* ---- calls that return what the C function returns ---- */

METHOD(allocate, jlong bytes) RETURN(calloc(1, U(bytes)))
METHOD(free, jlong address) VOID(free(P(address)))
METHOD(addressOf, jobject buffer) RETURN((*env)->GetDirectBufferAddress(env, buffer))
METHOD(statusText, jlong status) RETURN(bowline_status_text((bowline_status)status))
METHOD(symbolKey, jlong symbol, jlong length) RETURN(bowline_symbol_key(P(symbol), U(length)))

METHOD(configSet, jlong config, jlong key, jlong value) RETURN(bowline_config_set(P(config), P(key), P(value)))
METHOD(configValidate, jlong config) RETURN(bowline_config_validate(P(config)))
METHOD(configDestroy, jlong config) VOID(bowline_config_destroy(P(config)))

METHOD(messageTopic, jlong message) RETURN(bowline_message_topic(P(message)))
METHOD(messageSubscription, jlong message) RETURN(bowline_message_subscription(P(message)))
METHOD(messageEpoch, jlong message) RETURN(bowline_message_epoch(P(message)))
METHOD(messageKey, jlong message, jlong key) RETURN(bowline_message_key(P(message), P(key)))
METHOD(messageIsInitialValue, jlong message) RETURN(bowline_message_is_initial_value(P(message)))
METHOD(messageRetiresKey, jlong message) RETURN(bowline_message_retires_key(P(message)))
METHOD(subscriberMissed, jlong subscriber) RETURN(bowline_subscriber_missed(P(subscriber)))
METHOD(messageSendTime, jlong message, jlong time) RETURN(bowline_message_send_time(P(message), P(time)))
METHOD(messageArrivalTime, jlong message, jlong time) RETURN(bowline_message_arrival_time(P(message), P(time)))
METHOD(messageSubmissionTime, jlong message, jlong time) RETURN(bowline_message_submission_time(P(message), P(time)))
METHOD(messageSubmitter, jlong message, jlong name) RETURN(bowline_message_submitter(P(message), P(name)))
METHOD(eventTopic, jlong event) RETURN(bowline_event_topic(P(event)))
METHOD(eventDiscard, jlong event) VOID(bowline_event_discard(P(event)))

METHOD(engineEndPoll, jlong engine, jlong handled) RETURN(bowline_engine_end_poll(P(engine), U(handled)))
METHOD(enginePollIsOverdue, jlong engine) RETURN(bowline_engine_poll_is_overdue(P(engine)))
METHOD(engineOverdueHint, jlong engine) RETURN(bowline_engine_overdue_hint(P(engine)))
METHOD(engineStopRequested, jlong engine) RETURN(bowline_engine_stop_requested(P(engine)))
METHOD(engineDescribe, jlong engine) RETURN(bowline_engine_describe(P(engine)))
METHOD(enginePeerAt, jlong engine, jlong index) RETURN(bowline_engine_peer_at(P(engine), U(index)))
METHOD(engineDetach, jlong engine) RETURN(bowline_engine_detach(P(engine)))
METHOD(engineAttach, jlong engine) RETURN(bowline_engine_attach(P(engine)))
METHOD(engineDestroy, jlong engine) RETURN(bowline_engine_destroy(P(engine)))
METHOD(engineInstallView, jlong engine, jlong names, jlong count)
    RETURN(bowline_engine_install_view(P(engine), P(names), U(count)))
METHOD(engineRequestTopicList, jlong engine, jlong pattern)
    RETURN(bowline_engine_request_topic_list(P(engine), P(pattern)))
METHOD(engineIsTopicListComplete, jlong engine) RETURN(bowline_engine_is_topic_list_complete(P(engine)))

METHOD(viewId, jlong view) RETURN(bowline_view_id(P(view)))
METHOD(viewSelf, jlong view) RETURN(bowline_view_self(P(view)))
METHOD(viewMemberCount, jlong view) RETURN(bowline_view_member_count(P(view)))
METHOD(viewMemberAt, jlong view, jlong index, jlong member) RETURN(bowline_view_member_at(P(view), U(index), P(member)))
METHOD(viewFree, jlong view) VOID(bowline_view_free(P(view)))

METHOD(configGet, jlong config, jlong key, jlong buffer, jlong capacity, jlong length)
    RETURN(bowline_config_get(P(config), P(key), P(buffer), U(capacity), P(length)))
METHOD(logQueueClose, jlong queue) VOID(bowline_log_queue_close(P(queue)))
METHOD(logQueueDestroy, jlong queue) VOID(bowline_log_queue_destroy(P(queue)))

METHOD(requestsCancel, jlong requests, jlong id, jobject consumer) ENDING(bowline_requests_cancel(P(requests), U(id)))
METHOD(requestsOnEvent, jlong requests, jlong event, jobject consumer)
    ENDING(bowline_requests_on_event(P(requests), P(event)))
METHOD(requestsExpire, jlong requests, jobject consumer) ENDING(bowline_requests_expire(P(requests)))
METHOD(requestsCertainty, jlong requests) RETURN(bowline_requests_certainty(P(requests)))
METHOD(requestsTimeLeft, jlong requests) RETURN(bowline_requests_time_left(P(requests)))
METHOD(requestsDestroy, jlong requests) VOID(bowline_requests_destroy(P(requests)))
METHOD(messageRequest, jlong message, jlong id, jlong body) RETURN(bowline_message_request(P(message), P(id), P(body)))
METHOD(peerAnswer, jlong peer, jlong id, jlong data, jlong length)
    RETURN(bowline_peer_answer(P(peer), U(id), P(data), U(length)))

METHOD(wakerWake, jlong waker) VOID(bowline_waker_wake(P(waker)))
METHOD(wakerRequestStop, jlong waker) VOID(bowline_waker_request_stop(P(waker)))
METHOD(wakerClose, jlong waker) VOID(bowline_waker_close(P(waker)))

METHOD(countersName, jlong counters, jlong index) RETURN(bowline_counters_name(P(counters), U(index)))
METHOD(countersValue, jlong counters, jlong index) RETURN(bowline_counters_value(P(counters), U(index)))
METHOD(countersFree, jlong counters) VOID(bowline_counters_free(P(counters)))

METHOD(peerName, jlong peer) RETURN(bowline_peer_name(P(peer)))
METHOD(peerTransmit, jlong peer) RETURN(bowline_peer_transmit(P(peer)))
METHOD(peerAbandon, jlong peer) RETURN(bowline_peer_abandon(P(peer)))
METHOD(peerClaimMax, jlong peer) RETURN(bowline_peer_claim_max(P(peer)))
METHOD(peerStatus, jlong peer, jlong status) RETURN(bowline_peer_get_status(P(peer), P(status)))

METHOD(publisherTransmit, jlong topic) RETURN(bowline_publisher_transmit(P(topic)))
METHOD(publisherAbandon, jlong topic) RETURN(bowline_publisher_abandon(P(topic)))
METHOD(publisherRequestSync, jlong topic) RETURN(bowline_publisher_request_sync(P(topic)))
METHOD(publisherClose, jlong topic) RETURN(bowline_publisher_close(P(topic)))
METHOD(publisherEpoch, jlong topic) RETURN(bowline_publisher_epoch(P(topic)))
METHOD(publisherMessageMax, jlong topic) RETURN(bowline_publisher_message_max(P(topic)))
METHOD(publisherStatus, jlong topic, jlong status) RETURN(bowline_publisher_get_status(P(topic), P(status)))
METHOD(publisherWithdraw, jlong topic, jlong first, jlong last)
    RETURN(bowline_publisher_withdraw(P(topic), U(first), U(last)))
METHOD(publisherSetCause, jlong topic, jlong cause) RETURN(bowline_publisher_set_cause(P(topic), U(cause)))
METHOD(publisherSetInput, jlong topic, jlong input) RETURN(bowline_publisher_set_input(P(topic), P(input)))
METHOD(publisherIsCommitted, jlong topic, jlong number) RETURN(bowline_publisher_is_committed(P(topic), U(number)))
METHOD(submitterStatus, jlong topic, jlong status) RETURN(bowline_publisher_get_submitter_status(P(topic), P(status)))
METHOD(publisherJournalError, jlong topic, jlong buffer, jlong capacity, jlong length)
    RETURN(bowline_publisher_journal_error(P(topic), P(buffer), U(capacity), P(length)))

METHOD(senderTakeReport, jlong sender, jlong first, jlong last, jlong certainty)
    RETURN(bowline_sender_take_report(P(sender), P(first), P(last), P(certainty)))
METHOD(senderAcknowledged, jlong sender) RETURN(bowline_sender_acknowledged(P(sender)))
METHOD(senderHandled, jlong sender) RETURN(bowline_sender_handled(P(sender)))
METHOD(senderClose, jlong sender) VOID(bowline_sender_close(P(sender)))

METHOD(subscriptionId, jlong subscription) RETURN(bowline_subscription_id(P(subscription)))
METHOD(subscriptionCancel, jlong subscription) RETURN(bowline_subscription_cancel(P(subscription)))
METHOD(subscriptionHoldUntilStored, jlong subscription) RETURN(bowline_subscription_hold_until_stored(P(subscription)))
METHOD(subscriptionReportInitialValues, jlong subscription)
    RETURN(bowline_subscription_report_initial_values(P(subscription)))
METHOD(subscriptionIncludeClosedTopics, jlong subscription)
    RETURN(bowline_subscription_include_closed_topics(P(subscription)))
METHOD(subscriptionAwaitsClosedTopics, jlong subscription)
    RETURN(bowline_subscription_awaits_closed_topics(P(subscription)))
METHOD(subscriptionMarkStored, jlong subscription, jlong positions, jlong count)
    RETURN(bowline_subscription_mark_stored(P(subscription), P(positions), U(count)))
METHOD(subscriptionRemoveKeys, jlong subscription, jlong keys, jlong count)
    RETURN(bowline_subscription_remove_keys(P(subscription), P(keys), U(count)))
METHOD(subscriptionStatus, jlong subscription, jlong status)
    RETURN(bowline_subscription_get_status(P(subscription), P(status)))

METHOD(readerNext, jlong reader, jlong timeout, jlong entry)
    RETURN(bowline_journal_reader_next(P(reader), timeout, P(entry)))
METHOD(readerSeek, jlong reader, jlong number) RETURN(bowline_journal_reader_seek(P(reader), U(number)))
METHOD(readerSeekTime, jlong reader, jlong time) RETURN(bowline_journal_reader_seek_time(P(reader), time))
METHOD(readerReportIngestEvents, jlong reader) RETURN(bowline_journal_reader_report_ingest_events(P(reader)))
METHOD(readerReportFeedEvents, jlong reader) RETURN(bowline_journal_reader_report_feed_events(P(reader)))
METHOD(readerClose, jlong reader) VOID(bowline_journal_reader_close(P(reader)))
METHOD(mergedNext, jlong reader, jlong entry) RETURN(bowline_merged_reader_next(P(reader), P(entry)))
METHOD(mergedSeekTime, jlong reader, jlong time) RETURN(bowline_merged_reader_seek_time(P(reader), time))
METHOD(mergedReportIngestEvents, jlong reader) RETURN(bowline_merged_reader_report_ingest_events(P(reader)))
METHOD(mergedReportFeedEvents, jlong reader) RETURN(bowline_merged_reader_report_feed_events(P(reader)))
METHOD(mergedClose, jlong reader) VOID(bowline_merged_reader_close(P(reader)))

METHOD(worldRunUntil, jlong world, jlong answer, jlong timeout)
    RESULT(int, TESTING(bowline_world_run_until), P(world), on_condition, P(answer), timeout)
METHOD(worldSeeds, jlong count, jlong first, jlong last)
    RETURN(TESTING(bowline_world_seeds)(U(count), P(first), P(last)))
METHOD(worldRemove, jlong world, jlong node) RETURN(TESTING(bowline_world_remove)(P(world), P(node)))
METHOD(worldRunFor, jlong world, jlong duration) RETURN(TESTING(bowline_world_run_for)(P(world), duration))
METHOD(worldFail, jlong world, jlong why) RETURN(TESTING(bowline_world_fail)(P(world), P(why)))
METHOD(worldSetLink, jlong world, jlong from, jlong to, jdouble loss, jlong delay, jlong jitter)
    RETURN(TESTING(bowline_world_set_link)(P(world), P(from), P(to), loss, delay, jitter))
METHOD(worldPause, jlong world, jlong node) RETURN(TESTING(bowline_world_pause)(P(world), P(node)))
METHOD(worldResume, jlong world, jlong node) RETURN(TESTING(bowline_world_resume)(P(world), P(node)))
METHOD(worldStop, jlong world, jlong node) RETURN(TESTING(bowline_world_stop)(P(world), P(node)))
METHOD(worldCrash, jlong world, jlong node) RETURN(TESTING(bowline_world_crash)(P(world), P(node)))
METHOD(worldCutPower, jlong world, jlong node) RETURN(TESTING(bowline_world_cut_power)(P(world), P(node)))
METHOD(worldRestart, jlong world, jlong node) RETURN(TESTING(bowline_world_restart)(P(world), P(node)))
METHOD(worldSetDiskFull, jlong world, jlong node, jlong full)
    RETURN(TESTING(bowline_world_set_disk_full)(P(world), P(node), full != 0))
METHOD(worldSetClockSkew, jlong world, jlong node, jlong skew)
    RETURN(TESTING(bowline_world_set_clock_skew)(P(world), P(node), skew))
METHOD(worldBeginFault, jlong world, jlong fault, jlong id)
    RETURN(TESTING(bowline_world_begin_fault)(P(world), P(fault), P(id)))
METHOD(worldEndFault, jlong world, jlong id) RETURN(TESTING(bowline_world_end_fault)(P(world), U(id)))
METHOD(worldStartRandomFaults, jlong world, jlong faults)
    RETURN(TESTING(bowline_world_start_random_faults)(P(world), P(faults)))
METHOD(worldStopRandomFaults, jlong world) RETURN(TESTING(bowline_world_stop_random_faults)(P(world)))
METHOD(worldHeal, jlong world) RETURN(TESTING(bowline_world_heal)(P(world)))
METHOD(worldCtl, jlong world, jlong engine, jlong request, jlong answer)
    RETURN(TESTING(bowline_world_ctl)(P(world), P(engine), P(request), P(answer)))
METHOD(worldSendDatagram, jlong world, jlong line, jlong data, jlong length)
    RETURN(TESTING(bowline_world_send_datagram)(P(world), P(line), P(data), U(length)))
METHOD(worldNextFault, jlong world, jlong after, jlong fault)
    RETURN(TESTING(bowline_world_next_fault)(P(world), U(after), P(fault)))
METHOD(worldCrashPoint, jlong world, jlong name) RETURN(TESTING(bowline_world_crash_point)(P(world), P(name)))
METHOD(worldHasCrashed, jlong world) RETURN(TESTING(bowline_world_has_crashed)(P(world)))
METHOD(worldStoreWrite, jlong world, jlong node, jlong key, jlong data, jlong length, jlong written)
    RETURN(TESTING(bowline_world_store_write)(P(world), P(node), P(key), P(data), U(length), P(written)))
METHOD(worldStoreSync, jlong world, jlong node) RETURN(TESTING(bowline_world_store_sync)(P(world), P(node)))
METHOD(worldStoreRead, jlong world, jlong node, jlong key, jlong data, jlong length)
    RETURN(TESTING(bowline_world_store_read)(P(world), P(node), P(key), P(data), P(length)))
METHOD(worldElapsedNs, jlong world) RETURN(TESTING(bowline_world_elapsed_ns)(P(world)))
METHOD(worldRandom, jlong world) RETURN(TESTING(bowline_world_random)(P(world)))
METHOD(worldTraceHash, jlong world) RETURN(TESTING(bowline_world_trace_hash)(P(world)))
METHOD(worldReport, jlong world) RETURN(TESTING(bowline_world_report)(P(world)))

LISTING(engineMembers, bowline_engine_members, bowline_member_status)
LISTING(engineHealth, bowline_engine_health, bowline_health)
LISTING(engineTopicList, bowline_engine_topic_list, bowline_listed_node)
LISTING(publisherSubscribers, bowline_publisher_subscribers, bowline_subscriber_status)
LISTING(subscriptionPositions, bowline_subscription_positions, bowline_topic_position)
LISTING(journalList, bowline_journal_list, bowline_journal_log)
LISTING(readerLog, bowline_journal_reader_log, bowline_journal_log)
LISTING(mergedLogs, bowline_merged_reader_logs, bowline_journal_log)
    /* clang-format on */
