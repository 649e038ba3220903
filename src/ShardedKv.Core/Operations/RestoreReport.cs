using System.Collections.Immutable;

namespace ShardedKv.Core.Operations;

/// <summary>What has been restored, or has been verified and can be restored.</summary>
public sealed record RestoreReport
{
    /// <summary>The id of the restore point or single backup.</summary>
    public required string Backup { get; init; }

    /// <summary>When the backup was taken.</summary>
    public required DateTimeOffset Time { get; init; }

    /// <summary>The number of keys.</summary>
    public required long Keys { get; init; }

    /// <summary>What was left out because of <see cref="RestoreOptions.SkipDamaged"/>, in words. Null if nothing was.
    /// </summary>
    public string? Lost { get; init; }

    /// <summary>What else the operator should know, in words.</summary>
    public ImmutableArray<string> Warnings { get; init; } = [];

    public override string ToString() =>
        $"{Keys} keys of the backup {Backup}.{(Lost is null ? "" : $" {Lost}.")} {string.Join(' ', Warnings)}".Trim();
}
