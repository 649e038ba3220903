using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Groups;

/// <summary>The command that moves a data group to the next configuration. It also carries the store's limits to the
/// group's state machine.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ApplyConfiguration(Configuration Configuration, StoreLimits Limits);

/// <summary>The reply to an <see cref="ApplyConfiguration"/>: either <see cref="ConfigurationApplied"/> or
/// <see cref="ConfigurationRefused"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record ConfigurationReply : GroupReply
{
    private protected ConfigurationReply()
    {
    }
}

/// <summary>The group is at configuration <paramref name="Number"/>. A repeated command gets this reply too.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ConfigurationApplied(ConfigNumber Number) : ConfigurationReply;

/// <summary>The group refused the command and stays at configuration <paramref name="Current"/>. It accepts only the
/// configuration with the next number.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ConfigurationRefused(ConfigNumber Current, string Reason) : ConfigurationReply;
