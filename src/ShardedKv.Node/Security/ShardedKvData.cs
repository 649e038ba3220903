using System.Collections.Immutable;
using ShardedKv.Node.Security.Authorization;

namespace ShardedKv.Node;

/// <summary>The journals, collections and queues of reminders that one of the <see cref="ShardedKvPolicies"/> opens.
/// </summary>
/// <remarks>Setting an invalid name throws an <see cref="ArgumentException"/>.</remarks>
public sealed class ShardedKvData
{
    /// <summary>The names of journals, such as <c>default</c>. Each comes with its projections.</summary>
    public IReadOnlyList<string> Journals { get; init => field = Checked(value, DataPart.Journal); } = [];

    /// <summary>The names of collections, each with the prefix of its view.</summary>
    public IReadOnlyList<string> Collections { get; init => field = Checked(value, DataPart.Collection); } = [];

    /// <summary>The names of queues of reminders.</summary>
    public IReadOnlyList<string> Queues { get; init => field = Checked(value, DataPart.Queue); } = [];

    internal IEnumerable<DataPart> Parts =>
        [.. Journals.Select(DataPart.Journal), .. Collections.Select(DataPart.Collection),
            .. Queues.Select(DataPart.Queue)];

    private static ImmutableArray<string> Checked(IReadOnlyList<string> names, Func<string, DataPart> partOf) =>
        [.. names.Select(name => partOf(name).Name)];
}
