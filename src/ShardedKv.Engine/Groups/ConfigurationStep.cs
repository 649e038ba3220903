using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.HandOff;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Groups;

/// <summary>Moves a group from its configuration to the next one. In this step the group freezes the shards that it
/// loses, and starts staging those that it gains.</summary>
internal static class ConfigurationStep
{
    /// <param name="level">The feature level of the command's log entry.</param>
    public static ConfigurationReply Apply(
        ApplyConfiguration next, int level, GroupState state, LogIndex index, ApplyScope scope)
    {
        var (current, number) = (state.Configuration, next.Configuration.Number);
        if (next.Configuration.Equals(current))
        {
            return new ConfigurationApplied(number);
        }

        var moves = ShardMoves.Between(current, next.Configuration, state.Group);
        if (Refusal(current, next.Configuration, moves, level, state) is { } reason)
        {
            return new ConfigurationRefused(current.Number, reason);
        }

        foreach (var lost in moves.Lost)
        {
            var generation = state.ShardGenerations.Of(lost.Shard)
                .Last(generation => generation.Generation <= current.Number);
            Invariant.Holds(
                generation.LostAt is null,
                "a shard that is assigned to a group has a current generation in that group");
            generation.Lose(number, lost.Group, index);
            state.ShardGenerations.Touch(generation);
        }

        foreach (var gained in moves.Gained)
        {
            Gain(gained, current, number, state);
        }

        foreach (var dropped in CancelledStagings(number, moves, state))
        {
            state.ShardGenerations.Remove(dropped, scope.Batch);
        }

        state.SetConfiguration(next, index, scope.Batch);
        return new ConfigurationApplied(number);
    }

    private static void Gain(ShardAssignment gained, Configuration current, ConfigNumber number, GroupState state)
    {
        // The first configuration has no previous owners to copy from, so its shards are served at once.
        if (current.Number.Value == 0)
        {
            state.ShardGenerations.Add(
                gained.Shard, new ShardRecord(ShardState.Serving, number, gained.Range, default));
            return;
        }

        // If the move was announced, the generation exists already and keeps the rows that were copied so far.
        if (state.ShardGenerations.Find(gained.Shard, number) is null)
        {
            state.ShardGenerations.Add(gained.Shard, new ShardRecord(ShardState.Staging, number, gained.Range, default)
            {
                From = current.Shards.Single(shard => shard.Shard == gained.Shard).Group,
            });
        }
    }

    private static string? Refusal(
        Configuration current, Configuration next, ShardMoves moves, int level, GroupState state)
    {
        if (state.Recovery.IsHalted)
        {
            return "a recovery has halted the group";
        }

        if (next.Number != current.Number.Next())
        {
            return $"after {current.Number} comes {current.Number.Next()}, not {next.Number}";
        }

        if (ConfigurationRules.Refusal(next.Shards) is { } fault)
        {
            return fault;
        }

        if (current.Number.Value == 0)
        {
            return null;
        }

        if (!ShardMoves.SameShards(current, next))
        {
            return "shards would be cut or joined";
        }

        if (level < FeatureLevels.HandOff && !moves.AreNone)
        {
            return "a shard would come or go without a hand-off";
        }

        // A hand-off waits for earlier hand-offs of the same shard, which continue meanwhile. This cannot deadlock,
        // because the hand-off with the lowest configuration number waits for none.
        if (moves.Gained.FirstOrDefault(gained => HasTooManyGenerations(gained.Shard, next.Number, state)) is { } full)
        {
            return $"{full.Shard} has {HandOffBounds.TenuresMax} generations here that are not collected";
        }

        return CancelledStagings(next.Number, moves, state)
            .FirstOrDefault(generation => generation.HasStagedChanges) is { } busy
            ? $"{busy.Shard} was staged to in the same entry, and would be dropped"
            : null;
    }

    private static bool HasTooManyGenerations(ShardId shard, ConfigNumber number, GroupState state) =>
        state.ShardGenerations.Of(shard).Count(generation => generation.Generation != number)
        >= HandOffBounds.TenuresMax;

    /// <summary>Finds the staging generations whose moves were announced for this configuration, but are not in
    /// it.</summary>
    private static ShardGeneration[] CancelledStagings(ConfigNumber number, ShardMoves moves, GroupState state) =>
    [
        .. state.ShardGenerations.All.Where(generation =>
            generation.Generation == number && generation.State == ShardState.Staging
                && moves.Gained.All(gained => gained.Shard != generation.Shard)),
    ];
}
