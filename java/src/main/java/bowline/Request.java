package bowline;

/**
 * The body of a request, from {@link Message#request()}. It is valid until its handler returns. To answer later, keep
 * its peer and its id.
 */
public final class Request extends Payload {
    private Peer peer;
    private long id;

    Request(Owner owner) {
        super(owner);
    }

    Request moveTo(Peer client, long requestId, long address, int length) {
        peer = client;
        id = requestId;
        open(address, length);
        return this;
    }

    @Override
    String lifetime() {
        return "a request is valid only inside its handler: to answer later, keep its peer() and id()";
    }

    /** Returns the client. */
    public Peer peer() {
        check();
        return peer;
    }

    /** Returns the id to pass to {@link Peer#answer(long, byte[])}. */
    public long id() {
        check();
        return id;
    }
}
