using System.Text;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Simulation.Checks;

/// <summary>
/// No change of users and roles is lost, and no node goes back to an older version. In the simulator each change
/// appends its name to the content, so the model is a text that only grows.
/// </summary>
internal sealed class AccessCheck
{
    private readonly Dictionary<(NodeName, DirectoryId), string> _enforced = [];
    private readonly List<string> _conflicts = [];
    private string _committed = "";

    public void Committed(AccessRecord access)
    {
        var text = Encoding.ASCII.GetString(access.Content.Span);
        Must(Extends(_committed, text), $"version {access.Version} of the users loses an earlier change");
        _committed = text;
        Must(!_conflicts.Any(IsCommitted), "a change of the users is applied after it was reported as a conflict");
    }

    public void Enforced(NodeRecord node, AccessRecord access)
    {
        var (text, disk) = (Encoding.ASCII.GetString(access.Content.Span), (node.Name, node.Incarnation));
        Must(Extends(text, _committed), $"{node.Name} has users that were never committed");
        Must(
            Extends(_enforced.GetValueOrDefault(disk, ""), text),
            $"{node.Name} goes back to version {access.Version} of the users");
        _enforced[disk] = text;
    }

    public void Answered(string change, bool isApplied)
    {
        Must(IsCommitted(change) == isApplied, $"the change {change} of the users is reported with a wrong outcome");
        if (!isApplied)
        {
            _conflicts.Add(change);
        }
    }

    private static bool Extends(string before, string after) => after.StartsWith(before, StringComparison.Ordinal);

    private static void Must(bool condition, string sentence)
    {
        if (!condition)
        {
            throw new PropertyViolation(Property.MetaState, sentence);
        }
    }

    private bool IsCommitted(string change) => _committed.Contains(change, StringComparison.Ordinal);
}
