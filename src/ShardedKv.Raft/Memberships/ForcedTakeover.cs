namespace ShardedKv.Raft.Memberships;

/// <summary>
/// Removes all other members from a group that has permanently lost its majority. See <see cref="Replica.TakeOver"/>.
/// </summary>
internal static class ForcedTakeover
{
    /// <summary>
    /// How many terms the replica skips. The lost members may have reached terms that this replica never saw, and no
    /// term may be used twice.
    /// </summary>
    private const long TermGap = 1_000_000;

    public static void Apply(ReplicaState state, ReadOnlyMemory<byte> payload)
    {
        state.Wake(suspects: true);
        state.SetHardState(new HardState(new Term(state.Term.Value + TermGap), state.Self));
        state.BecomeFollower(leader: null);
        Append(EntryKind.Normal, payload);
        Append(EntryKind.Membership, MembershipCodec.Encode(Membership.Of(state.Self)));

        void Append(EntryKind kind, ReadOnlyMemory<byte> bytes) =>
            state.Append(new Entry(state.Log.LastIndex.Next(), state.Term, kind, bytes));
    }
}
