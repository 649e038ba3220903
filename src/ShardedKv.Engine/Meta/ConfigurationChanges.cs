using System.Collections.Immutable;
using System.Runtime.InteropServices;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Meta;

/// <summary>Encodes each configuration as its difference from the previous one. All configurations are kept for ever,
/// and each changes only a few shards.</summary>
/// <remarks>A thousand configurations with six to ten groups take 54 kB with 64 shards, and 3.4 MB with 4,096. Written
/// in full, they would take 1.1 MB and 77 MB.</remarks>
internal static class ConfigurationChanges
{
    /// <summary>Writes only the shards whose group differs from <paramref name="before"/>, without their ranges. If the
    /// two configurations do not have the same shards and ranges, it writes the whole configuration.</summary>
    public static ConfigurationMessage Write(Configuration configuration, Configuration before)
    {
        if (!PlanRules.AreSameShards(configuration.Shards, before.Shards))
        {
            return Messages.Write(configuration);
        }

        var message = new ConfigurationMessage
        { Number = configuration.Number.Value, Epoch = configuration.Epoch, Changes = true };
        for (var i = 0; i < before.Shards.Length; i++)
        {
            var shard = configuration.Shards[i];
            if (shard.Group != before.Shards[i].Group)
            {
                message.Shards.Add(new ShardAssignmentMessage { Shard = shard.Shard.Value, Group = shard.Group.Value });
            }
        }

        return message;
    }

    /// <summary>Reads a configuration that is written either in full or as its difference from
    /// <paramref name="before"/>.</summary>
    /// <exception cref="CoreFormatException">The difference names a shard that is out of order or not in
    /// <paramref name="before"/>.</exception>
    public static Configuration Read(ConfigurationMessage message, Configuration before)
    {
        if (!message.Changes)
        {
            return Messages.Read(message);
        }

        var shards = before.Shards.ToArray();
        var at = 0;
        foreach (var changed in message.Shards)
        {
            while (at < shards.Length && shards[at].Shard.Value != changed.Shard)
            {
                at++;
            }

            if (at == shards.Length)
            {
                throw new CoreFormatException(
                    $"configuration {message.Number} changes shard {changed.Shard}, "
                    + $"which is out of order or not in configuration {before.Number}");
            }

            shards[at] = shards[at] with { Group = new GroupId(changed.Group) };
        }

        return new Configuration(
            new ConfigNumber(message.Number), message.Epoch, ImmutableCollectionsMarshal.AsImmutableArray(shards));
    }

    /// <summary>Reads a history of configurations, which must be in the order of their numbers and without a
    /// gap.</summary>
    public static ImmutableArray<Configuration> ReadAll(IEnumerable<ConfigurationMessage> messages)
    {
        var last = Configuration.Empty;
        return [.. messages.Select(message => last = Read(message, last))];
    }

    /// <summary>Returns equal assignments that reuse the unchanged objects of <paramref name="before"/>. So in memory,
    /// each configuration costs only its changes and one reference for each shard.</summary>
    public static ImmutableArray<ShardAssignment> Share(Configuration before, ImmutableArray<ShardAssignment> shards) =>
        before.Shards.Length != shards.Length
            ? shards
            : [.. before.Shards.Zip(shards, (old, next) => old == next ? old : next)];
}
