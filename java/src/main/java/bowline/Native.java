package bowline;

import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.util.function.LongConsumer;

/** The functions of the C API: see bowline_jni.c. Nothing here checks a handle or an address. */
final class Native {
    static {
        Loader.load();
    }

    private Native() {
    }

    /** Throws unless the status is 0. Call it before any other native method, which could replace the error's text. */
    static long check(long status) {
        if (status != 0) {
            final String text = Memory.getText(lastError());
            throw new BowlineException(Status.of(status), text);
        }
        return status;
    }

    static void checkUnlessClosed(long status) {
        if (Status.of(status) != Status.CLOSED) {
            check(status);
        }
    }

    /** Passes on a result, and throws for a negated status. */
    static long result(long value) {
        return value >= 0 ? value : check(-value);
    }

    // These return a result, or the negated status.
    static native long configLoad(long path);
    static native long configParse(long text, long source);
    static native long engineStart(long config);
    static native long engineBeginPoll(long engine, long items, long limit);
    static native long engineWait(long engine, long timeout);
    static native long enginePeer(long engine, long name);
    static native long engineOpenWaker(long engine);
    static native long engineCounters(long engine);
    static native long enginePublish(long engine, long name, long options);
    static native long engineSubscribe(long engine, long pattern, long options);
    static native long logQueueCreate(long config);
    static native long engineView(long engine);
    static native long logQueueTake(long queue, long level);
    static native long requestsCreate(long limit);
    static native long requestsSend(long requests, long peer, long data, long length, long timeout, long slot);
    static native long requestsOnMessage(long requests, long message, LongConsumer each);
    static native long peerSend(long peer, long data, long length);
    static native long peerSendNow(long peer, long data, long length);
    static native long peerTryClaim(long peer, long length);
    static native long peerCommit(long peer);
    static native long peerWithdraw(long peer, long number);
    static native long peerOpenSender(long peer, long bytes);
    static native long publisherSend(long topic, long data, long length);
    static native long publisherSendKeyed(long topic, long key, long data, long length);
    static native long publisherRetireKey(long topic, long key, long data, long length);
    static native long publisherSendWithIngestEvents(long topic, long data, long length, long[] events);
    static native long publisherTryClaim(long topic, long length);
    static native long publisherTryClaimKeyed(long topic, long key, long length);
    static native long publisherCommit(long topic);
    static native long publisherOpenSender(long topic, long bytes);
    static native long senderSend(long sender, long data, long length, long timeout);
    static native long senderSendKeyed(long sender, long key, long data, long length, long timeout);
    static native long senderRetireKey(long sender, long key, long data, long length, long timeout);
    static native long subscriptionAddKeys(long subscription, long keys, long count);
    static native long readerOpen(long folder, long topic, long publisher);
    static native long readerOpenLog(long path);
    static native long mergedOpen(long folder, long pattern, long keys, long count);

    // These return what the C function returns, or 0 if that is nothing.
    static native ByteBuffer window(long address, int length);
    static native long lastError();
    static native long version();
    static native long steadyTime();
    static native long systemTime();
    static native long stop(long engine, long linger, long item, LongConsumer each);
    static native long allocate(long bytes);
    static native long free(long address);
    static native long addressOf(ByteBuffer buffer);
    static native long addressUnlessSet(ByteBuffer buffer, Field field);
    static native long symbolKeyOfString(String symbol);
    static native long statusText(long status);
    static native long symbolKey(long symbol, long length);
    static native long configSet(long config, long key, long value);
    static native long configValidate(long config);
    static native long configDestroy(long config);
    static native long messageTopic(long message);
    static native long messageSubscription(long message);
    static native long messageEpoch(long message);
    static native long messageKey(long message, long key);
    static native long messageIsInitialValue(long message);
    static native long messageRetiresKey(long message);
    static native long subscriberMissed(long subscriber);
    static native long messageSendTime(long message, long time);
    static native long messageSubmissionTime(long message, long time);
    static native long messageArrivalTime(long message, long time);
    static native long messageSubmitter(long message, long name);
    static native long eventTopic(long event);
    static native long eventDiscard(long event);
    static native long engineEndPoll(long engine, long handled);
    static native long enginePollIsOverdue(long engine);
    static native long engineOverdueHint(long engine);
    static native long engineStopRequested(long engine);
    static native long engineDescribe(long engine);
    static native long enginePeerAt(long engine, long index);
    static native long engineReload(long engine, long config, LongConsumer each);
    static native long engineSaveSnapshot(long engine, long position, byte[] state);
    static native long engineSaveSnapshotWithoutCopy(long engine, long position, ByteBuffer state);
    static native long snapshotMoveState(long snapshot, byte[] to);
    static native long engineReportSnapshots(long engine, long topic);
    static native long engineLoadSnapshot(long engine, long topic, LongConsumer each);
    static native long engineDetach(long engine);
    static native long engineAttach(long engine);
    static native long engineDestroy(long engine);
    static native long engineInstallView(long engine, long names, long count);
    static native long engineRequestTopicList(long engine, long pattern);
    static native long engineIsTopicListComplete(long engine);
    static native long viewId(long view);
    static native long viewSelf(long view);
    static native long viewMemberCount(long view);
    static native long viewMemberAt(long view, long index, long member);
    static native long viewFree(long view);
    static native long configGet(long config, long key, long buffer, long capacity, long length);
    static native long logQueueClose(long queue);
    static native long logQueueDestroy(long queue);
    static native long requestsCancel(long requests, long id, LongConsumer each);
    static native long requestsOnEvent(long requests, long event, LongConsumer each);
    static native long requestsExpire(long requests, LongConsumer each);
    static native long requestsCertainty(long requests);
    static native long requestsTimeLeft(long requests);
    static native long requestsDestroy(long requests);
    static native long messageRequest(long message, long id, long body);
    static native long peerAnswer(long peer, long id, long data, long length);
    static native long wakerWake(long waker);
    static native long wakerRequestStop(long waker);
    static native long wakerClose(long waker);
    static native long countersName(long counters, long index);
    static native long countersValue(long counters, long index);
    static native long countersFree(long counters);
    static native long peerName(long peer);
    static native long peerTransmit(long peer);
    static native long peerAbandon(long peer);
    static native long peerClaimMax(long peer);
    static native long peerStatus(long peer, long status);
    static native long publisherTransmit(long topic);
    static native long publisherAbandon(long topic);
    static native long publisherRequestSync(long topic);
    static native long publisherClose(long topic);
    static native long publisherEpoch(long topic);
    static native long publisherMessageMax(long topic);
    static native long publisherStatus(long topic, long status);
    static native long publisherWithdraw(long topic, long first, long last);
    static native long publisherSetCause(long topic, long cause);
    static native long publisherSetInput(long topic, long input);
    static native long publisherIsCommitted(long topic, long number);
    static native long submitterStatus(long topic, long status);
    static native long publisherJournalError(long topic, long buffer, long capacity, long length);
    static native long senderTakeReport(long sender, long first, long last, long certainty);
    static native long senderAcknowledged(long sender);
    static native long senderHandled(long sender);
    static native long senderClose(long sender);
    static native long subscriptionId(long subscription);
    static native long subscriptionCancel(long subscription);
    static native long subscriptionHoldUntilStored(long subscription);
    static native long subscriptionReportInitialValues(long subscription);
    static native long subscriptionIncludeClosedTopics(long subscription);
    static native long subscriptionAwaitsClosedTopics(long subscription);
    static native long subscriptionMarkStored(long subscription, long positions, long count);
    static native long subscriptionRemoveKeys(long subscription, long keys, long count);
    static native long subscriptionStatus(long subscription, long status);
    static native long readerNext(long reader, long timeout, long entry);
    static native long readerSeek(long reader, long number);
    static native long readerSeekTime(long reader, long time);
    static native long readerReportIngestEvents(long reader);
    static native long readerReportFeedEvents(long reader);
    static native long readerClose(long reader);
    static native long mergedNext(long reader, long entry);
    static native long mergedSeekTime(long reader, long time);
    static native long mergedReportIngestEvents(long reader);
    static native long mergedReportFeedEvents(long reader);
    static native long mergedClose(long reader);
    static native long engineMembers(long handle, LongConsumer each);
    static native long engineHealth(long handle, LongConsumer each);
    static native long engineTopicList(long handle, LongConsumer each);
    static native long publisherSubscribers(long handle, LongConsumer each);
    static native long subscriptionPositions(long handle, LongConsumer each);
    static native long journalList(long handle, LongConsumer each);
    static native long readerLog(long handle, LongConsumer each);
    static native long mergedLogs(long handle, LongConsumer each);

    // Loads libbowline-testing, and returns null or the reason for a failure. The methods after it need that library.
    static native byte[] testingOpen(long path);
    static native long worldCreate(long seed, LongConsumer onCall);
    static native long worldDestroy(long world);
    static native long worldStart(long world, long node, long firstCall);
    static native long worldRunUntil(long world, long answer, long timeout);
    static native long worldSeeds(long count, long first, long last);
    static native long worldRemove(long world, long node);
    static native long worldRunFor(long world, long duration);
    static native long worldFail(long world, long why);
    static native long worldSetLink(long world, long from, long to, double loss, long delay, long jitter);
    static native long worldPause(long world, long node);
    static native long worldResume(long world, long node);
    static native long worldStop(long world, long node);
    static native long worldCrash(long world, long node);
    static native long worldCutPower(long world, long node);
    static native long worldRestart(long world, long node);
    static native long worldSetDiskFull(long world, long node, long full);
    static native long worldSetClockSkew(long world, long node, long skew);
    static native long worldBeginFault(long world, long fault, long id);
    static native long worldEndFault(long world, long id);
    static native long worldStartRandomFaults(long world, long faults);
    static native long worldStopRandomFaults(long world);
    static native long worldHeal(long world);
    static native long worldCtl(long world, long engine, long request, long answer);
    static native long worldSendDatagram(long world, long line, long data, long length);
    static native long worldNextFault(long world, long after, long fault);
    static native long worldCrashPoint(long world, long name);
    static native long worldHasCrashed(long world);
    static native long worldStoreWrite(long world, long node, long key, long data, long length, long written);
    static native long worldStoreSync(long world, long node);
    static native long worldStoreRead(long world, long node, long key, long data, long length);
    static native long worldElapsedNs(long world);
    static native long worldRandom(long world);
    static native long worldTraceHash(long world);
    static native long worldReport(long world);
}
