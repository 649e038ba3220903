using ShardedKv.Core.Keys;

namespace ShardedKv.Actors.Controller;

/// <summary>
/// The result of submitting an administrative operation: <see cref="Done"/>, <see cref="Refused"/>,
/// <see cref="Pending"/>, <see cref="OtherOperation"/> or <see cref="Unknown"/>.
/// </summary>
public abstract record OperationAnswer
{
    private OperationAnswer()
    {
    }

    /// <summary>
    /// The operation has taken effect. Its shards may still be moving, which the cluster's status shows.
    /// </summary>
    /// <param name="Number">
    /// The configuration that it produced, or the newest one if it did not change the shard map.
    /// </param>
    public sealed record Done(ConfigNumber Number) : OperationAnswer
    {
        /// <summary>
        /// What the operation could not achieve, in words for people, or null.
        /// </summary>
        public string? Warning { get; init; }
    }

    /// <summary>The cluster refused the operation, and will not carry it out.</summary>
    public sealed record Refused(string Reason) : OperationAnswer;

    /// <summary>
    /// The cluster has accepted the operation, but has not finished it. Submit it again with the same id to keep
    /// waiting, or submit a <see cref="Core.Meta.Cancel"/> to take it back.
    /// </summary>
    public sealed record Pending : OperationAnswer
    {
        /// <summary>
        /// What the operation waits for, in words for people, such as <c>a leader of g2</c>. It is null if the nodes
        /// did not report in time; <see cref="Status.ClusterStatus.Operations"/> has it too.
        /// </summary>
        public string? WaitingFor { get; init; }

        /// <summary>All pending answers are equal, whatever they wait for.</summary>
        public bool Equals(Pending? other) => other is not null;

        /// <inheritdoc />
        public override int GetHashCode() => 0;
    }

    /// <summary>A different operation has already used this id, so this one was not accepted.</summary>
    public sealed record OtherOperation : OperationAnswer;

    /// <summary>
    /// It is not known whether the cluster has accepted the operation. Submit it again with the same id.
    /// </summary>
    public sealed record Unknown(string Reason) : OperationAnswer;
}
