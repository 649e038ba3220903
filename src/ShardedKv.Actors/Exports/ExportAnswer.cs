namespace ShardedKv.Actors.Exports;

/// <summary>What a node says when a shard is asked for as a whole. Closed.</summary>
internal abstract record ExportAnswer
{
    private ExportAnswer()
    {
    }

    /// <summary>A replica here has confirmed a linearizable read: what is opened now holds every write that was acknowledged before the
    /// question.</summary>
    /// <param name="Open">Null when the shard has gone from here meanwhile. From any thread; throws when the store is closed.</param>
    public sealed record Ready(Func<OpenExport?> Open) : ExportAnswer
    {
        /// <summary>To be called when the export has been sent to its end.</summary>
        internal Action? Sent { get; init; }

        /// <summary>Like <see cref="Open"/>, for a caller that needs only the header and the sum of the rows. Only the
        /// export of a shard's present state has it.</summary>
        internal Func<OpenExport?>? Summarize { get; init; }

        /// <summary>Like <see cref="Open"/>, without a temporary file. Only the export of a cut has it.</summary>
        internal Func<HeldExport?>? Hold { get; init; }
    }

    /// <summary>The shard's group is led, or at least hosted, by another node.</summary>
    /// <param name="HttpAddress">Of that node; null when it is not known.</param>
    public sealed record Elsewhere(string? HttpAddress) : ExportAnswer;

    /// <summary>Nothing can be said now; ask again.</summary>
    public sealed record Later(string Reason) : ExportAnswer;

    public sealed record NoSuchShard : ExportAnswer;

    /// <summary>No store of this node serves the shard that was asked for as it is.</summary>
    internal sealed record NotHere : ExportAnswer;

    /// <summary>No replica keeps the shard for the cut that was named.</summary>
    internal sealed record CutGone : ExportAnswer;
}
