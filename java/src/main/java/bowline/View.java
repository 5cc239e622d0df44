package bowline;

import java.util.ArrayList;
import java.util.List;

/**
 * The nodes with which this node exchanges messages.
 *
 * @param id increases with each view on this node
 * @param self the name of this node
 * @param members the other nodes
 */
public record View(long id, String self, List<View.Member> members) {
    private static final int MEMBER_BYTES = 40;

    /**
     * A member of the view.
     *
     * @param name the node's name
     * @param address its address
     * @param incarnation identifies its last known process, or is 0
     * @param up whether it is up as of the latest event
     */
    public record Member(String name, String address, long incarnation, boolean up) {
    }

    /** Copies and frees a bowline_view. */
    static View take(long view) {
        try (Arena arena = new Arena()) {
            final long member = arena.struct(MEMBER_BYTES);
            final List<Member> members = new ArrayList<>();
            while (members.size() < Native.viewMemberCount(view)) {
                Native.check(Native.viewMemberAt(view, members.size(), member));
                final Struct in = Struct.sized(member);
                members.add(new Member(in.nextText(), in.nextText(), in.nextLong(), in.nextLong() != 0));
            }
            return new View(Native.viewId(view), Memory.getText(Native.viewSelf(view)), List.copyOf(members));
        } finally {
            Native.viewFree(view);
        }
    }
}
