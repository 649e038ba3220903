namespace ShardedKv.Raft;

/// <summary>
/// The term and vote, which must be durable before a replica reveals them to others (Raft §5.1, figure 2). The commit
/// index is not included, because a replica learns it again after a restart.
/// </summary>
/// <param name="Term">The newest term that the replica has seen.</param>
/// <param name="VotedFor">The replica that received this replica's vote in <paramref name="Term"/>, or null if it has
/// not voted.</param>
internal sealed record HardState(Term Term, ReplicaId? VotedFor)
{
    public static HardState Fresh { get; } = new(Term.Zero, null);
}
