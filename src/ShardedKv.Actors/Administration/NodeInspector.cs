using System.Text.Json;
using Akka.Configuration;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Status;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;

namespace ShardedKv.Actors.Administration;

/// <summary>Asks the nodes for their busiest keys and their settings, and answers for this one. Any thread.</summary>
/// <remarks>Neither is part of the status, which is asked for often and shows no keys to whoever may monitor.</remarks>
internal sealed class NodeInspector
{
    /// <summary>Each node names so many keys. It is more than a ranking shows, because the caller may not be allowed to
    /// read all of them.</summary>
    private const int KeysPerNodeMax = 4 * InspectionRoutes.RanksMax;

    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(2);

    private readonly ShardedKvExtension _node;
    private readonly NodeCalls _calls;

    /// <param name="config">What the node's settings were read from.</param>
    public NodeInspector(ShardedKvExtension node, Config config, NodeCalls calls, ClientLoads clients)
    {
        (_node, _calls) = (node, calls);
        calls.Handle(NodeCallKind.HotKeys, body =>
        {
            var range = JsonSerializer.Deserialize<Bounds>(body.Span)!.ToRange();
            var ofClients = clients.Keys.Where(hot => range.Contains(Key.Of(hot.Key)));
            var keys = HotKey.Sum(node.Requests.BusiestKeys(range, KeysPerNodeMax).Concat(ofClients))
                .Take(KeysPerNodeMax);
            return Task.FromResult(JsonSerializer.SerializeToUtf8Bytes(keys));
        });
        calls.Handle(NodeCallKind.Settings, async _ => ContractJson.Write(
            SettingsInForce.Of(config, HostDefaults, node.Settings, await node.MetaAsync().ConfigureAwait(false)),
            ContractJson.Types.SettingsDocument));
    }

    /// <summary>The defaults that a stand-alone node has beside those of this library.</summary>
    public Config HostDefaults { get; set; } = Config.Empty;

    /// <returns>The busiest keys first, and the nodes that did not answer.</returns>
    public async Task<(IEnumerable<HotKey> Keys, NodeName[] Missing)> HotKeysAsync(
        KeyRange range, CancellationToken cancellation)
    {
        var nodes = await NodesAsync().ConfigureAwait(false);
        var bounds = new Bounds(range.From?.Span.ToArray(), range.To?.Span.ToArray());
        var question = JsonSerializer.SerializeToUtf8Bytes(bounds);
        var answers = await Task.WhenAll(nodes.Select(AskAsync)).ConfigureAwait(false);
        return (
            HotKey.Sum(answers.SelectMany(keys => keys ?? [])),
            [.. nodes.Where((_, place) => answers[place] is null)]);

        async Task<HotKey[]?> AskAsync(NodeName node)
        {
            try
            {
                var wait = _calls.TimeoutAmongAll(node, Wait);
                var answer = await _calls.CallAsync(node, NodeCallKind.HotKeys, question, wait, cancellation)
                    .ConfigureAwait(false);
                return JsonSerializer.Deserialize<HotKey[]>(answer.Span);
            }
            catch (NodeCallException)
            {
                return null;
            }
        }
    }

    /// <param name="name">Null for this node.</param>
    /// <returns>Null if the cluster has no such node.</returns>
    /// <exception cref="TimeoutException">The node did not answer.</exception>
    public async Task<SettingsDocument?> SettingsAsync(NodeName? name, CancellationToken cancellation)
    {
        var node = name ?? _node.Settings.Node;
        if (!(await NodesAsync().ConfigureAwait(false)).Contains(node))
        {
            return null;
        }

        try
        {
            var answer = await _calls.CallAsync(node, NodeCallKind.Settings, [], Wait, cancellation)
                .ConfigureAwait(false);
            return JsonSerializer.Deserialize(answer.Span, ContractJson.Types.SettingsDocument);
        }
        catch (NodeCallException failure)
        {
            throw new TimeoutException(failure.Message, failure);
        }
    }

    private async Task<NodeName[]> NodesAsync() =>
        [.. ((await _node.MetaAsync().ConfigureAwait(false))?.Nodes.Keys ?? []).Union([_node.Settings.Node])];

    private sealed record Bounds(byte[]? From, byte[]? To)
    {
        public KeyRange ToRange() => new(From is null ? null : Key.Of(From), To is null ? null : Key.Of(To));
    }
}
