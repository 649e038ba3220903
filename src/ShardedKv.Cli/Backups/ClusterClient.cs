using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ShardedKv.Backups;
using ShardedKv.Client;
using ShardedKv.Client.Http;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Backups;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Http;

namespace ShardedKv.Cli.Backups;

/// <summary>Whole shards from and to a cluster, through whichever of its nodes can. What may be asked again is, while leaders change, for
/// as long as <paramref name="patience"/> passes without success.</summary>
internal sealed class ClusterClient(KvClientOptions options, TimeSpan patience) : IBackupCluster, IDisposable
{
    /// <summary>A node that keeps a cut and stays silent for this long has probably lost it.</summary>
    private static readonly TimeSpan CutSilenceMax = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<LastingRefusal, bool> _warnedOf = new();
    private readonly ClusterHttp _cluster = new(options with { LearnsLeaders = true });
    private readonly KvClient _keys = new(options with { Timeout = patience });

    /// <summary>Is told at once of a refusal that may need the operator, once for each cause. Retries go on.</summary>
    public Func<string, Task> Warn { get; init; } = _ => Task.CompletedTask;

    /// <summary>Takes no cut, so each shard is copied at an instant of its own.</summary>
    public bool IsShardByShard { get; init; }

    /// <summary>Reads only what one node has, without a cut and without a majority.</summary>
    public bool IsAsIs { get; init; }

    /// <summary>The shards that were exported as is, and that the node does not have.</summary>
    public ConcurrentBag<ShardId> Absent { get; } = [];

    /// <exception cref="BackupException">No node can be reached, which is said at once; or none knows it for longer than the patience lasts.</exception>
    public async Task<ConfigurationDocument> ConfigurationAsync(CancellationToken cancellation)
    {
        var request = NodeRequest.To(ClusterRoutes.Configuration);
        if (await _cluster.SendAsync(request, patience, cancellation).ConfigureAwait(false) is not NodeAnswer.Answered and var failure)
        {
            throw new BackupException(BackupFailure.Unavailable, "no node can be reached: " + failure.Words);
        }

        await _cluster.Nodes.LearnAsync(patience, cancellation).ConfigureAwait(false);
        return await AskAsync<ConfigurationDocument>(
            "the configuration",
            null,
            async attempt => await _cluster.Http.SendAsync(attempt.Node, request, attempt.Left, cancellation)
                .ConfigureAwait(false) switch
            {
                NodeAnswer.Answered { IsSuccess: true } answer => new Verdict<ConfigurationDocument>.Settled(ConfigurationJson.Read(answer.Body.Span)),
                var refusal => Refused<ConfigurationDocument>(refusal, request.Target),
            },
            cancellation).ConfigureAwait(false);
    }

    /// <summary>If the cluster refuses to take cuts, the user is warned.</summary>
    public async Task<Dictionary<int, string>?> TakeCutAsync(CancellationToken cancellation)
    {
        if (IsShardByShard || IsAsIs)
        {
            return null;
        }

        var request = NodeRequest.To(ClusterRoutes.Cut) with { IsRepeatable = true };
        var (cut, refusal) = await AskAsync<(CutDocument?, string?)>(
            "a consistent cut of all shards",
            null,
            async attempt => await _cluster.Http
                .SendAsync(attempt.Node, WithAlternatives(request, attempt), attempt.Left, cancellation)
                .ConfigureAwait(false) switch
            {
                NodeAnswer.Answered { IsSuccess: true } taken => new Verdict<(CutDocument?, string?)>.Settled(
                    (JsonSerializer.Deserialize(taken.Body.Span, ContractJson.Types.CutDocument), null)),
                NodeAnswer.Answered denied when denied.Is(ProblemTypes.Forbidden) =>
                    throw new BackupException(BackupFailure.Refused, denied.Words),
                var refused when refused is NodeAnswer.Answered { Status: 403 or 404 or 405 or 501 }
                    or { IsUnknownPath: true } or { Foreign.Status: 404 or 405 } =>
                    new Verdict<(CutDocument?, string?)>.Settled((null, refused.Words)),
                var other => Refused<(CutDocument?, string?)>(other, request.Target),
            },
            cancellation).ConfigureAwait(false);
        if (cut is null)
        {
            await Warn(
                "Each shard is copied at a different instant, so the backup can have a part of a transaction. "
                + $"A consistent backup needs all nodes to support POST {request.Target}, but the answer was: "
                + refusal)
                .ConfigureAwait(false);
        }

        return cut?.Shards.ToDictionary(shard => shard.Shard, shard => shard.Cut);
    }

    /// <returns>Why it has failed; null if it has not.</returns>
    public async Task<string?> RecordOriginAsync(string point, string[] ancestors, CancellationToken cancellation)
    {
        var origin = new OriginDocument { Point = point, Ancestors = ancestors };
        var request =
            NodeRequest.To(ClusterRoutes.Origin, ContractJson.Write(origin, ContractJson.Types.OriginDocument));
        var verdict = await _cluster.AskAsync<string?>(
            patience,
            async attempt => await _cluster.Http.SendAsync(attempt.Node, request, attempt.Left, cancellation)
                .ConfigureAwait(false) switch
            {
                NodeAnswer.Answered { IsSuccess: true } => new Verdict<string?>.Settled(null),
                var refused when refused is NodeAnswer.Answered { Status: < 500 } or { Foreign.Status: < 500 } =>
                    new Verdict<string?>.Settled(refused.Words),
                var other => new Verdict<string?>.Elsewhere(other.Words),
            },
            cancellation).ConfigureAwait(false);
        return verdict is Verdict<string?>.Settled settled ? settled.Value : verdict.Said;
    }

    public Task HoldAsync(string backup, bool isOn, CancellationToken cancellation)
    {
        var hold = new OriginDocument { Point = backup, Holds = isOn };
        var request = NodeRequest.To(ClusterRoutes.Origin, ContractJson.Write(hold, ContractJson.Types.OriginDocument));
        return AskAsync<bool>(
            isOn ? "the restore's hold" : "the end of the restore's hold",
            null,
            async attempt => await _cluster.Http.SendAsync(attempt.Node, request, attempt.Left, cancellation)
                .ConfigureAwait(false) switch
            {
                NodeAnswer.Answered { IsSuccess: true } => new Verdict<bool>.Settled(true),
                var refusal => Refused<bool>(refusal, request.Target),
            },
            cancellation);
    }

    /// <returns>False also if the node does not tell this caller.</returns>
    public async Task<bool> HasEncryptionKeyAsync(CancellationToken cancellation) =>
        await _cluster.SendAsync(NodeRequest.To(InspectionRoutes.Backups), patience, cancellation).ConfigureAwait(false)
            is NodeAnswer.Answered { IsSuccess: true } answer
        && JsonSerializer.Deserialize(answer.Body.Span, ContractJson.Types.BackupsDocument)?.Encrypted == true;

    public Task KeepCutAsync(int shard, string cut, CancellationToken cancellation)
    {
        var request = new NodeRequest(HttpMethod.Head, ClusterRoutes.ExportTarget(shard, cut)) { IsRead = true };
        return _cluster.AskAsync<bool>(
            CutSilenceMax,
            async attempt =>
                await _cluster.Http.SendAsync(attempt.Node, request, attempt.Left, cancellation).ConfigureAwait(false)
                is NodeAnswer.Answered { IsSuccess: true }
                ? new Verdict<bool>.Settled(true)
                : new Verdict<bool>.Elsewhere("the cut was not found"),
            cancellation);
    }

    public Task<T> ExportAsync<T>(
        int shard, string? cut, Func<ExportReader, CancellationToken, Task<T>> read, CancellationToken cancellation,
        bool isSummary = false)
    {
        var target = ClusterRoutes.ExportTarget(shard, cut);
        Stopwatch? silence = null;
        return IsAsIs ? ExportAsIsAsync(shard, read, cancellation) : AskAsync(
            $"shard {shard}",
            shard,
            attempt => _cluster.Http.ReadAsync<Verdict<T>>(
                attempt.Node,
                new LongRequest(HttpMethod.Get, target) { Flag = isSummary ? StoreHeaders.ExportSummary : null },
                async (stream, token) =>
                {
                    silence = null;
                    return new Verdict<T>.Settled(
                        await read(new ExportReader(stream.ReadAsync, attempt.Node + target[1..]), token).ConfigureAwait(false));
                },
                refusal => cut is not null && IsLost(refusal)
                    ? throw new CutLostException($"shard {shard}: {refusal.Words}")
                    : Refused<T>(refusal, target),
                cancellation),
            cancellation);

        bool IsLost(NodeAnswer refusal)
        {
            // A node redirects only when it cannot reach the one that has the shard.
            silence = refusal is NodeAnswer.Answered { Status: not 307 } ? null : silence ?? Stopwatch.StartNew();
            return silence?.Elapsed > CutSilenceMax || refusal is NodeAnswer.Answered { Status: 400 or 410 };
        }
    }

    /// <summary>Reads what the first given node's own store has. A shard that it lacks has no rows.</summary>
    private async Task<T> ExportAsIsAsync<T>(
        int shard, Func<ExportReader, CancellationToken, Task<T>> read, CancellationToken cancellation)
    {
        var (node, target) =
            (_cluster.Nodes.Given[0], $"{ClusterRoutes.ExportTarget(shard, null)}?{QueryNames.AsIs}=true");
        var (isThere, result) = await AskAsync(
            $"shard {shard}",
            null,
            _ => _cluster.Http.ReadAsync<Verdict<(bool, T?)>>(
                node,
                target,
                async (stream, token) => new Verdict<(bool, T?)>.Settled(
                    (true, await read(new ExportReader(stream.ReadAsync, node + target[1..]), token).ConfigureAwait(false))),
                refusal => refusal is NodeAnswer.Answered answer && answer.Is(ProblemTypes.NoSuchShard)
                    ? new Verdict<(bool, T?)>.Settled((false, default))
                    : Refused<(bool, T?)>(refusal, target),
                cancellation),
            cancellation).ConfigureAwait(false);
        if (isThere)
        {
            return result!;
        }

        var configuration = await ConfigurationAsync(cancellation).ConfigureAwait(false);
        var header = new BackupHeader(
            new ClusterId(configuration.Cluster), KeyspaceId.Default, new ShardId(shard),
            configuration.Shards.First(one => one.Shard == shard).Range, new ConfigNumber(configuration.Number),
            default, default, null)
        {
            Hashing = configuration.Limits.Hashing,
        };
        Absent.Add(header.Shard);
        return await read(ExportReader.Of(ShardExport.Pieces(header, []), target), cancellation).ConfigureAwait(false);
    }

    public Task<long?> RestoreAsync(Restore part, CancellationToken cancellation)
    {
        var target = ClusterRoutes.Restore.PathWith(part.Shard.Value.ToString(CultureInfo.InvariantCulture));
        var body = RestoreCodec.Encode(part);
        var isLarge = part.IsBulk;
        var request = new NodeRequest(HttpMethod.Post, target, body);
        return AskAsync<long?>(
            $"shard {part.Shard.Value}",
            part.Shard.Value,
            async attempt =>
            {
                var answer = await _cluster.Http.SendAsync(attempt.Node, request, NodeHttp.AnswerTimeMax, cancellation).ConfigureAwait(false);
                if (answer is not NodeAnswer.Answered { IsSuccess: true } taken)
                {
                    return NotTaken(answer);
                }

                var progress = JsonSerializer.Deserialize(taken.Body.Span, ContractJson.Types.RestoredDocument);
                return new Verdict<long?>.Settled(progress!.Rows);
            },
            cancellation);

        // A proxy that refuses a body for its size may close the connection before the body is sent.
        Verdict<long?> NotTaken(NodeAnswer answer) => answer switch
        {
            NodeAnswer.Answered { Status: 400 or 408 or 413 } or { Foreign.Status: 400 or 408 or 413 }
                or NodeAnswer.Lost when isLarge => new Verdict<long?>.Settled(null),
            NodeAnswer.Answered { Status: 413 } or { Foreign.Status: 413 } => throw new BackupException(
                BackupFailure.Refused,
                $"the restore is incomplete, because a request of {body.Length} bytes was refused as too large. "
                + $"Allow {RestoreCodec.BytesCeiling} bytes, and run the same command again. {answer.Words}"),
            _ => Refused<long?>(answer, target),
        };
    }

    public async Task<byte[]> SaveUsersAsync(CancellationToken cancellation)
    {
        await ConfigurationAsync(cancellation).ConfigureAwait(false);
        var saved = await AskAboutUsersAsync(
            NodeRequest.To(AuthRoutes.Save), ContractJson.Types.SavedAccessDocument, one => one.Confirmed || IsAsIs,
            cancellation).ConfigureAwait(false);
        return saved.Content.Bytes.ToArray();
    }

    public Task<AccessRestoredDocument> RestoreUsersAsync(
        AccessRestoreDocument request, CancellationToken cancellation) => AskAboutUsersAsync(
        NodeRequest.To(AuthRoutes.Restore, ContractJson.Write(request, ContractJson.Types.AccessRestoreDocument)),
        ContractJson.Types.AccessRestoredDocument, _ => true, cancellation);

    public async Task<Found?> GetAsync(Key key, CancellationToken cancellation) =>
        IsAsIs ? null : await _keys.AskAsync(new Get(key), null, cancellation).ConfigureAwait(false) switch
        {
            { Reply: Found found } => found,
            { Reply: NotFound } => null,
            { Reply: Rejected refused } => throw new BackupException(BackupFailure.Refused, refused.Detail),
            var answer => throw new BackupException(
                BackupFailure.Unavailable,
                $"the key {key} could not be read from any node within {patience.TotalSeconds} s: "
                + $"{answer.Problem?.ToString() ?? answer.Reply.ToString()}"),
        };

    public Task MendCollectionsAsync(CancellationToken cancellation) =>
        RestoredCollections.MendAsync(_keys, cancellation);

    public async Task<HeldLock> PauseCleaningAsync(CancellationToken cancellation)
    {
        try
        {
            return await _keys.LockAsync(ObjectKeys.CleaningLock, null, cancellation).ConfigureAwait(false);
        }
        catch (LockException failure)
        {
            throw new BackupException(
                failure.Reply is Rejected { Reason: RejectReason.Unauthenticated or RejectReason.Forbidden }
                    ? BackupFailure.Refused
                    : BackupFailure.Unavailable,
                $"the cleanup of large values cannot be paused: {failure.Message}");
        }
    }

    /// <inheritdoc />
    public void Dispose()
    {
        _cluster.Dispose();
        _keys.Dispose();
    }

    /// <summary>
    /// Begins with the leader of the shard's group if the user gave its address. The address that a node announces may
    /// not exist here, and any node passes the request on.
    /// </summary>
    private async Task<T> AskAsync<T>(string what, int? shard, Func<Attempt, Task<Verdict<T>>> ask, CancellationToken cancellation)
    {
        var leader = shard is { } number ? _cluster.Nodes.LeaderOf(number) : null;
        leader = options.Nodes.Select(NodeAddress.RootOf).FirstOrDefault(given => given == leader);
        var verdict = await _cluster.AskAsync(patience, AskAndWarnAsync, cancellation, leader).ConfigureAwait(false);
        return verdict is Verdict<T>.Settled settled
            ? settled.Value
            : throw new BackupException(
                BackupFailure.Unavailable, $"no node served {what} within {patience.TotalSeconds} s: {verdict.Said}");

        async Task<Verdict<T>> AskAndWarnAsync(Attempt attempt)
        {
            var outcome = await TryAsync(ask, attempt).ConfigureAwait(false);
            if (outcome is Verdict<T>.Elsewhere { Said: { } said }
                && LastingRefusals.Of(said) is { } cause
                && _warnedOf.TryAdd(cause, true))
            {
                await Warn($"Still trying to get {what}, for up to {patience.TotalSeconds} s: {said}")
                    .ConfigureAwait(false);
            }

            return outcome;
        }
    }

    /// <summary>Saving and restoring users can both be repeated.</summary>
    private Task<T> AskAboutUsersAsync<T>(
        NodeRequest request, JsonTypeInfo<T> type, Func<T, bool> isCurrent, CancellationToken cancellation)
        where T : class => AskAsync<T>(
        "the users",
        null,
        async attempt => await _cluster.Http
            .SendAsync(
                IsAsIs ? _cluster.Nodes.Given[0] : attempt.Node, IsAsIs ? request : WithAlternatives(request, attempt),
                NodeHttp.AnswerTimeMax, cancellation)
            .ConfigureAwait(false) switch
        {
            var answer when answer.Read(type) is { } document => isCurrent(document)
                ? new Verdict<T>.Settled(document)
                : new Verdict<T>.Elsewhere("the meta group has no leader"),

            // The body is not quoted, because it could hold the hashes of passwords.
            NodeAnswer.Answered { IsSuccess: true } => new Verdict<T>.Elsewhere("the response is not valid"),
            NodeAnswer.Answered old when old.Is(ProblemTypes.NoSuchResource) => throw new BackupException(
                BackupFailure.Refused, "The node runs a version that cannot save or restore users. Upgrade it first."),
            var refusal => Refused<T>(refusal, request.Target),
        },
        cancellation);

    /// <summary>A node that is cut off from its peers holds a request until its deadline. The request leaves it
    /// earlier if it may be repeated and another node is ready.</summary>
    private static NodeRequest WithAlternatives(NodeRequest request, Attempt attempt) =>
        attempt.IsLast ? request : request with { Alternatives = attempt.Unasked };

    /// <summary>What came is not whole: the connection was broken off, or a proxy's page came instead.</summary>
    private static async Task<Verdict<T>> TryAsync<T>(Func<Attempt, Task<Verdict<T>>> ask, Attempt attempt)
    {
        try
        {
            return await ask(attempt).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is BackupDamageException or JsonException)
        {
            return new Verdict<T>.Elsewhere($"{attempt.Node}: {failure.Message}");
        }
    }

    /// <exception cref="BackupException">Asking again changes nothing.</exception>
    private Verdict<T> Refused<T>(NodeAnswer answer, string target) => answer switch
    {
        NodeAnswer.Answered redirect when redirect.NodeOfRedirect(target) is { } there => _cluster.Nodes.MayAsk(there)
            ? new Verdict<T>.There(there, answer.Words)
            : new Verdict<T>.Elsewhere(
                $"the shard is at {there}, which is not https. To allow that, add it to --address."),

        // What may have been done, and what was not done for now. A part of a restore can be sent again in either case.
        NodeAnswer.Answered { Status: 503 or 504 } or NodeAnswer.Lost or NodeAnswer.Unreachable => new Verdict<T>.Elsewhere(answer.Words),
        _ when Retries.RateLimitPause(answer) is { } pause => new Verdict<T>.Again(answer.Words, pause),
        _ => throw new BackupException(BackupFailure.Refused, answer.Words),
    };
}
