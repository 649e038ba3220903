using ShardedKv.Core.Meta;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Engine.Controller;

/// <summary>Rewords the meta group's reasons for refusing an operation before an operator sees them.</summary>
/// <remarks>The meta group stores its refusals, and replicas of all versions must store the same bytes. So its own
/// texts never change. The reworded ones may: they are sent to the caller, or the leader puts them into a command.
/// </remarks>
internal static class RefusalWording
{
    private static readonly (string Stored, string Shown)[] Phrases =
    [
        ("not every node of it knows how replicas are replaced", "upgrade all nodes first"),
        ("not every node of it knows hand-off yet", "upgrade all nodes first"),
        ("a drain is of", "a drain takes"),
        ("groups at most; this one is of", "groups at most, but this one has"),
        ("nodes; this one is of", "nodes, but this one has"),
        ("a Join is of", "a join takes"),
        ("a Leave is of", "a leave takes"),
        ("a Join of no group changes nothing", "a join needs at least one group"),
        ("a Leave of no group changes nothing", "a leave needs at least one group"),
        ("operations are waiting, which is the most", "operations are waiting, which is the limit; try again later"),
        ("its shards would be nowhere", "no group would be left to hold its shards"),
    ];

    public static string Of(string stored) => Phrases.Aggregate(
        stored, (text, phrase) => text.Replace(phrase.Stored, phrase.Shown, StringComparison.Ordinal));

    /// <summary>Rewords the reason, and also names a pending drain without which the operation would be
    /// accepted.</summary>
    public static string Of(string stored, MetaState state, OperationBody refused)
    {
        var obstacle = DrainRules.Pending(state).FirstOrDefault(pending => pending.Drain.Retirement is null
            && OperationRules.RefusalOnSubmission(Without(state, pending.Operation), refused) is null).Drain;
        return obstacle is null
            ? Of(stored)
            : $"{Of(stored)}; the drain of {string.Join(", ", obstacle.Nodes)} is still pending, and "
                + $"'skv cancel {obstacle.Nodes[0]}' takes it back";
    }

    private static MetaState Without(MetaState state, Operation operation) =>
        state with { Operations = state.Operations.Remove(operation) };
}
