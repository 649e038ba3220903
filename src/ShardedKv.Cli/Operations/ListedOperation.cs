using System.Text;
using System.Text.Json;
using ShardedKv.Cli.Terminal;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Operations;
using ShardedKv.Node.Http;

namespace ShardedKv.Cli.Operations;

/// <summary>One operation in a node's list of them.</summary>
internal sealed class ListedOperation(OperationDocument document)
{
    /// <summary>Null for an operation of a later version.</summary>
    private readonly OperationBody? _body = BodyOf(document);

    public OperationDocument Document => document;

    public bool IsPending => document.State == "pending";

    /// <summary>The cluster has begun it by itself.</summary>
    public bool IsAutomatic => document is { Reason: not null, State: not "refused" };

    public string Description => _body switch
    {
        null => $"{document.Kind} {document.Asked}",
        Drain when IsAutomatic => document.Reason!,
        _ => OperationText.Of(_body) + (IsAutomatic ? " (by the balancer)" : ""),
    };

    /// <exception cref="UsageException">The text is no such list.</exception>
    public static List<ListedOperation> ReadAll(ReadOnlyMemory<byte> json)
    {
        try
        {
            if (OperationJson.ReadAll(json.Span).Operations is { IsDefault: false } operations)
            {
                return [.. operations.Select(operation => new ListedOperation(operation))];
            }
        }
        catch (JsonException)
        {
            // It is reported below, like a document without the list.
        }

        throw new UsageException(
            "The response did not come from a node of this store, or a proxy changed it.", ExitCode.Unavailable);
    }

    /// <summary>Whether it drains this node, moves this shard, removes this group, or adds a group on this node.
    /// </summary>
    public bool Concerns(string name) => _body switch
    {
        Drain drain => drain.Nodes.Any(node => node.Value == name),
        Move move => move.Shard.ToString() == name,
        Leave leave => leave.Groups.Any(group => group.ToString() == name),
        Join join => join.Groups.Any(nodes => nodes.Any(node => node.Value == name)),
        _ => false,
    };

    private static OperationBody? BodyOf(OperationDocument document)
    {
        try
        {
            return OperationBodyJson.Read(document.Kind ?? "", Encoding.UTF8.GetBytes($"{document.Asked}"));
        }
        catch (Exception unknown) when (unknown is FormatException or ArgumentOutOfRangeException)
        {
            return null;
        }
    }
}
