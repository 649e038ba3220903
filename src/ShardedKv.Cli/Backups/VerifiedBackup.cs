using System.Collections.Immutable;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Backups;
using ShardedKv.Node.Http;

namespace ShardedKv.Cli.Backups;

/// <summary>A backup that has been read to its end and found intact, or the part of one that is to be restored.
/// </summary>
/// <param name="Name">What the user knows it by.</param>
/// <param name="Id">A restore that is run again is recognized by it.</param>
/// <param name="Revisions">The revision of each of its shards.</param>
internal sealed record VerifiedBackup(
    string Name,
    Guid Id,
    DateTimeOffset Taken,
    ConfigurationDocument Configuration,
    ImmutableDictionary<int, long> Revisions,
    IBackupRows Source,
    BackupSurvey Survey)
{
    /// <summary>Null for a single backup.</summary>
    public PointId? Point { get; init; }

    /// <summary>False if its shards are not known to be of one instant.</summary>
    public bool IsConsistent { get; init; } = true;

    /// <summary>Leaves out the keys that the survey has left out.</summary>
    public VerifiedBackup Selected() => Survey.Prefix is not { } prefix ? this : this with
    {
        Id = RequestId.FromText($"{Id:n} {prefix.Hash()}").Value,
        Source = prefix.Of(Source),
    };
}
