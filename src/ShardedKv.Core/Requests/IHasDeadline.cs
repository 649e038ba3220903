namespace ShardedKv.Core.Requests;

/// <summary>A store that can tell the deadline of the requests that bring none.</summary>
internal interface IHasDeadline
{
    /// <summary>For a store that cannot tell. It is the default of <c>sharded-kv.request.deadline</c>.</summary>
    static readonly TimeSpan Default = TimeSpan.FromSeconds(10);

    TimeSpan Deadline { get; }

    static TimeSpan Of(IKvStore? store) => (store as IHasDeadline)?.Deadline ?? Default;
}
