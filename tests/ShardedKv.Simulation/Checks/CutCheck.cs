using System.Globalization;
using ShardedKv.Engine.Backups;
using ShardedKv.Raft;
using ShardedKv.Simulation.Clients;

namespace ShardedKv.Simulation.Checks;

/// <summary>A cut is a state that the cluster had at one instant after the cut began, with whole
/// transactions.</summary>
internal sealed class CutCheck(Checks checks, ReferenceStore reference, int shards)
{
    public long Count { get; private set; }

    public void Taken(TimeSpan began, (GroupId Group, ShardExport Export)[] exports)
    {
        Count++;
        if (exports.Select(one => one.Export.Header.Shard).Distinct().Count() != shards)
        {
            throw new PropertyViolation(Property.Cut, $"a cut has {exports.Length} of {shards} shards");
        }

        var from = exports.Max(one => checks.Log(one.Group).At(one.Export.Header.At.Index)!.At);
        foreach (var (group, export) in exports)
        {
            if (checks.Log(group).At(export.Header.At.Index.Next()) is { } next && (next.At < from || next.At < began))
            {
                throw new PropertyViolation(
                    Property.Cut,
                    $"a cut that began at {began} has an entry of {from}, but lacks {next.Position} of {group} from {next.At}");
            }
        }

        if (checks.FollowsRequests)
        {
            CheckRows([.. exports.Select(one => one.Export)]);
        }
    }

    private void CheckRows(ShardExport[] exports)
    {
        var sum = 0L;
        foreach (var export in exports)
        {
            var made = reference.Revision(export.Header.Shard);
            foreach (var row in export.Rows())
            {
                // The export gives revisions of its own to the transactions that it finishes.
                var value = ReferenceStore.Text(row.Value);
                if (row.Revision.Value <= made && value != reference.Value(row.Key, row.Revision.Value))
                {
                    throw new PropertyViolation(
                        Property.Cut, $"a cut has {row.Key} = {value} at {row.Revision}, which it never was");
                }

                sum += BankingClient.Accounts.Contains(row.Key) ? long.Parse(value, CultureInfo.InvariantCulture) : 0;
            }
        }

        if (sum != 0)
        {
            throw new PropertyViolation(Property.Cut, $"the accounts in a cut have {sum} together instead of 0");
        }
    }
}
