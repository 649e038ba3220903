using System.Collections.Immutable;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using ShardedKv.Core.Configurations;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Recoveries;

/// <summary>The record that a read-only node keeps on disk in case the voters are lost. Times are milliseconds since
/// 1970.</summary>
/// <remarks>It is stored as lines of text after a checksum. The node can do without it, so a damaged record, or one of
/// another data directory, counts as empty.</remarks>
/// <param name="Contacts">When the node last heard from each voter, by the voter's name.</param>
/// <param name="CaughtUpAt">See <see cref="NodeSurvey.CaughtUpAt"/>.</param>
/// <param name="Commits">The commit position of each of the node's replicas.</param>
internal sealed record StandbyRecord(
    ImmutableDictionary<string, long> Contacts,
    long CaughtUpAt,
    ImmutableDictionary<GroupId, (ReplicaId Replica, LogPosition Position)> Commits)
{
    public static readonly StandbyRecord Empty = new(
        ImmutableDictionary<string, long>.Empty, 0, ImmutableDictionary<GroupId, (ReplicaId, LogPosition)>.Empty);

    /// <returns>Null if nothing is recorded for the group, or if the record is for another replica.</returns>
    public LogPosition? CommitOf(GroupId group, ReplicaId replica) =>
        Commits.TryGetValue(group, out var known) && known.Replica == replica ? known.Position : null;

    public string Encode(DirectoryId owner)
    {
        var invariant = CultureInfo.InvariantCulture;
        var text = new StringBuilder().Append(invariant, $"caught-up {CaughtUpAt}\n");
        foreach (var (node, time) in Contacts)
        {
            text.Append(invariant, $"heard {time} {node}\n");
        }

        foreach (var (group, (replica, (index, term))) in Commits)
        {
            text.Append(invariant, $"committed {group.Value} {replica.Value} {index.Value} {term.Value}\n");
        }

        var body = text.ToString();
        return $"{Checksum(owner, body)}\n{body}";
    }

    public static StandbyRecord Decode(string text, DirectoryId owner)
    {
        if (text.Split('\n', 2) is not [var checksum, var body] || checksum != Checksum(owner, body))
        {
            return Empty;
        }

        return body.Split('\n').Aggregate(Empty, (record, line) => line.Split(' ') switch
        {
            ["caught-up", var time] => record with { CaughtUpAt = Number(time) },
            ["heard", var time, var node] => record with { Contacts = record.Contacts.SetItem(node, Number(time)) },
            ["committed", var group, var replica, var index, var term] => record with
            {
                Commits = record.Commits.SetItem(
                    new GroupId((int)Number(group)),
                    (new ReplicaId(Number(replica)), new LogPosition(new(Number(index)), new(Number(term))))),
            },
            _ => record,
        });

        static long Number(string digits) => long.Parse(digits, CultureInfo.InvariantCulture);
    }

    private static string Checksum(DirectoryId owner, string body) =>
        Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes($"{owner.Value}\n{body}")));
}
