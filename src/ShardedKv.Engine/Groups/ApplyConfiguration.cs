using ShardedKv.Core.Configurations;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Keys;

namespace ShardedKv.Engine.Groups;

/// <summary>The command that moves a data group to the next configuration. It also carries the store's limits to the
/// group's state machine.</summary>
internal sealed record ApplyConfiguration(Configuration Configuration, StoreLimits Limits);

/// <summary>The reply to an <see cref="ApplyConfiguration"/>: either <see cref="ConfigurationApplied"/> or
/// <see cref="ConfigurationRefused"/>.</summary>
internal abstract record ConfigurationReply : GroupReply
{
    private protected ConfigurationReply()
    {
    }
}

/// <summary>The group is at configuration <paramref name="Number"/>. A repeated command gets this reply too.</summary>
internal sealed record ConfigurationApplied(ConfigNumber Number) : ConfigurationReply;

/// <summary>The group refused the command and stays at configuration <paramref name="Current"/>. It accepts only the
/// configuration with the next number.</summary>
internal sealed record ConfigurationRefused(ConfigNumber Current, string Reason) : ConfigurationReply;
