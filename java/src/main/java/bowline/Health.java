package bowline;

import java.util.List;

/**
 * The reasons why a node may be unable to reach its peers.
 *
 * @param deviceError what is wrong with the device or its link, or why the engine has failed; otherwise empty
 * @param unseenPeers the peers that have never been up, sorted
 * @param hasSeenPeer whether any peer has been up since the start
 * @param isEtcdConnected whether the node receives updates from etcd
 * @param etcdEndpoint the endpoint that is in use or was tried last; empty without etcd
 * @param etcdError why etcd is not connected, if that is known; otherwise empty
 */
public record Health(String deviceError, List<String> unseenPeers, boolean hasSeenPeer, boolean isEtcdConnected,
                     String etcdEndpoint, String etcdError) {
    static Health read(long address) {
        final Struct in = Struct.sized(address);
        return new Health(in.nextText(), in.nextList(Memory::getText), in.nextFlag(), in.nextFlag(), in.nextText(),
            in.nextText());
    }
}
