using System.Net;
using System.Text.Json;
using ShardedKv.Cli.Progress;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client;
using ShardedKv.Client.Http;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;

namespace ShardedKv.Cli.Persistence;

/// <summary>Sends repairs and exports to one node that answers, and follows their progress. It repeats nothing by
/// itself.</summary>
internal sealed class RepairClient(KvClientOptions connection, TimeSpan patience) : IDisposable
{
    /// <summary>A node sends no progress until it has read a whole import, which can wait for a long erasure.</summary>
    private static readonly TimeSpan UploadSilenceMax = TimeSpan.FromMinutes(30);

    private static readonly string[] MediaTypes = ["application/json", RepairRoutes.LinesType];

    private readonly ClusterHttp _cluster = new(connection);

    public static UsageException FailureOf(ErrorDocument problem) => new(
        problem.Type == ProblemTypes.NoSuchResource.Uri
            ? "The node does not have this command. Upgrade it first."
            : problem.Detail,
        problem.Status switch
        {
            404 when problem.Type != ProblemTypes.NoSuchResource.Uri => ExitCode.Failed,
            400 => ExitCode.Usage,
            504 => ExitCode.OutcomeUnknown,
            408 or 429 or 500 or 502 or 503 or 507 => ExitCode.Unavailable,
            _ => ExitCode.Refused,
        });

    /// <param name="body">It is read from its start. Null if the request has none.</param>
    /// <returns>The last line of the response, which has either a message or a problem.</returns>
    public async Task<RepairDocument> RepairAsync(string target, Stream? body, CancellationToken cancellation)
    {
        var node = await FindNodeAsync(cancellation).ConfigureAwait(false);
        if (body is not { Length: > 1 << 20 })
        {
            return await SendAsync(null).ConfigureAwait(false);
        }

        RepairDocument? outcome = null;
        await ProgressView.ForConsole()
            .RunAsync(
                "Sending", body.Length, "bytes", async meter => outcome = await SendAsync(meter).ConfigureAwait(false))
            .ConfigureAwait(false);
        return outcome!;

        Task<RepairDocument> SendAsync(IMeter? meter) => _cluster.Http.ReadAsync(
            node,
            new LongRequest(HttpMethod.Post, target)
            {
                MediaTypes = MediaTypes,
                Body = body is null ? null : sent => new Upload(body, meter, sent),
                SilenceMax = (body is null ? NodeHttp.SilenceMax : UploadSilenceMax) + patience,
            },
            (response, stop) => FollowAsync(response, meter, stop),
            refusal => new RepairDocument { Problem = ProblemOf(refusal, mayBeDone: true) },
            cancellation);
    }

    /// <param name="read">Gets the export as it arrives.</param>
    public async Task ExportAsync(
        string target, Func<Stream, CancellationToken, Task> read, CancellationToken cancellation)
    {
        var silenceMax = NodeHttp.SilenceMax + patience;
        var request = new LongRequest(HttpMethod.Get, target) { MediaTypes = MediaTypes, SilenceMax = silenceMax };
        var problem = await _cluster.Http.ReadAsync(
            await FindNodeAsync(cancellation).ConfigureAwait(false),
            request,
            async (response, stop) =>
            {
                await read(response, stop).ConfigureAwait(false);
                return null;
            },
            ErrorDocument? (refusal) => ProblemOf(refusal, mayBeDone: false),
            cancellation).ConfigureAwait(false);
        if (problem is not null)
        {
            throw FailureOf(problem);
        }
    }

    public void Dispose() => _cluster.Dispose();

    private static ErrorDocument ProblemOf(NodeAnswer refusal, bool mayBeDone) => refusal switch
    {
        // Only a plan has several lines, which the usual reading of a problem would escape.
        NodeAnswer.Answered answered when answered.Is(ProblemTypes.Unconfirmed) =>
            ContractJson.TryRead(answered.Body, ContractJson.Types.ErrorDocument, problem => problem)!,
        NodeAnswer.Answered { Received: { } received } =>
            new() { Type = ProblemType.UriPrefix + received.Name, Status = received.Status, Detail = received.Detail },
        NodeAnswer.Answered other => new() { Status = other.Status, Detail = other.Words },
        NodeAnswer.Lost when mayBeDone =>
            new()
            {
                Status = 504,
                Detail = $"{refusal.Words.TrimEnd('.')}. It is not known how far the repair has got.",
            },
        _ => new() { Status = 503, Detail = refusal.Words },
    };

    /// <param name="meter">Null shows a new one, from the first line about the progress on.</param>
    private static async Task<RepairDocument> FollowAsync(
        Stream response, IMeter? meter, CancellationToken cancellation)
    {
        var lines = JsonSerializer
            .DeserializeAsyncEnumerable(response, ContractJson.Types.RepairDocument, topLevelValues: true, cancellation)
            .GetAsyncEnumerator(cancellation);
        await using var disposing = lines.ConfigureAwait(false);
        var line = await NextAsync().ConfigureAwait(false);
        while (line.Step is { } step)
        {
            await (meter is null
                ? ProgressView.ForConsole().RunAsync(step, line.Total ?? 0, "rows", ShowAsync)
                : ShowAsync(null))
                .ConfigureAwait(false);

            async Task ShowAsync(IMeter? own)
            {
                for (var shown = 0L; line.Step == step; line = await NextAsync().ConfigureAwait(false))
                {
                    meter?.Remark(line.Total is { } total ? $"{step}: {line.Done ?? 0:n0} of {total:n0} rows" : step);
                    meter?.Add(0);
                    own?.Add((line.Done ?? 0) - shown);
                    shown = line.Done ?? 0;
                }
            }
        }

        return line;

        async Task<RepairDocument> NextAsync()
        {
            try
            {
                return await lines.MoveNextAsync().ConfigureAwait(false) && lines.Current is { } next
                    && (next.Step ?? next.Message ?? next.Problem?.Detail) is not null
                        ? next
                        : throw new JsonException();
            }
            catch (JsonException cut)
            {
                throw new IOException("the response ended early", cut);
            }
        }
    }

    /// <summary>The usual retries find a node, and renew a login, with a request that changes nothing.</summary>
    private async Task<Uri> FindNodeAsync(CancellationToken cancellation) =>
        await _cluster.SendAsync(NodeRequest.To(AuthRoutes.Caller), patience, cancellation).ConfigureAwait(false)
            is not NodeAnswer.Answered and var failure
            ? throw new UsageException("no node answers: " + failure.Words, ExitCode.Unavailable)
            : _cluster.Nodes.First;

    private sealed class Upload(Stream body, IMeter? meter, Action sent) : HttpContent
    {
        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            var buffer = new byte[64 << 10];
            body.Position = 0;
            while (await body.ReadAsync(buffer).ConfigureAwait(false) is > 0 and var read)
            {
                await stream.WriteAsync(buffer.AsMemory(0, read)).ConfigureAwait(false);
                meter?.Add(read);
                sent();
            }
        }

        protected override bool TryComputeLength(out long length)
        {
            length = body.Length;
            return true;
        }
    }
}
