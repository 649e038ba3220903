using System.IO.Pipelines;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ShardedKv.Actors.Threads;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Security;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Admission;
using ShardedKv.Node.Data;
using ShardedKv.Node.Http;
using ShardedKv.Node.Http.Targets;
using ShardedKv.Node.Security;

namespace ShardedKv.Node.Endpoints;

/// <summary>The HTTP side of one <see cref="DataCall"/>: its memory, its body, and its response, which is a page, an
/// export, or the progress and the outcome of a repair.</summary>
/// <param name="whole">The store without the caller's limits.</param>
internal sealed class DataExchange(
    Exchange exchange, HttpRoute route, RequestQuery query, IKvStore whole, HttpSettings settings)
{
    /// <summary>What a call holds without asking for more: a page of rows, or a batch of writes. The node counts
    /// several times as much, for their copies.</summary>
    private const int UsualBytes = 2 << 20;

    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _end = CancellationTokenSource.CreateLinkedTokenSource(exchange.Gone);
    private DataCall? _call;
    private PipeWriter? _lines;
    private long _reserved;

    /// <summary>Some proxies stop sending a body once the response has begun, so no progress is sent meanwhile.
    /// </summary>
    private volatile bool _awaitsBody;

    public Exchange Exchange => exchange;

    public async Task RunAsync(Func<DataExchange, Task> answer)
    {
        using var ending = _end;
        var outcome = "interrupted";
        try
        {
            var absent = route.Parameters.FirstOrDefault(one => one.IsRequired && query[one.Name] is null or "");
            await (absent is null
                ? answer(this)
                : throw RefusalException.Malformed($"The parameter {absent.Name} is missing."))
                .ConfigureAwait(false);
            outcome = "done";
        }
        catch (Exception failure) when (DataProblems.Of(failure) is { } problem)
        {
            outcome = problem.Type.Name;
            await FailAsync(problem).ConfigureAwait(false);
        }
        finally
        {
            exchange.AuditedChange = route.Resource == Resource.Repair ? Audited(outcome) : null;
        }
    }

    /// <param name="isMetered">The call sends one request at a time, so each reply can be charged as it comes.</param>
    public async Task PageAsync<T>(Func<DataCall, Task<T>> read, bool isMetered)
    {
        if (!isMetered)
        {
            await ReserveAsync(0).ConfigureAwait(false);
        }

        var store = isMetered ? new MeteredStore(exchange.Store, exchange.Memory, settings.Deadline) : exchange.Store;
        await AnswerAsync(await read(Begin(new(store, whole), KeyRights.Read)).ConfigureAwait(false))
            .ConfigureAwait(false);
    }

    public async Task ExportAsync(Func<DataCall, IAsyncEnumerable<ExportLine>> export)
    {
        await ReserveAsync(0).ConfigureAwait(false);
        var call = Begin(new(exchange.Store, whole) { Reserve = ReserveAsync }, KeyRights.Read);
        await foreach (var text in ExportFile.WriteAsync(export(call)).ConfigureAwait(false))
        {
            if (!await TryWriteAsync(text).ConfigureAwait(false))
            {
                return;
            }
        }
    }

    public async Task RepairAsync(Func<DataCall, Task<RepairDocument>> repair)
    {
        await ReserveAsync(0).ConfigureAwait(false);
        var call = Begin(new(exchange.Store, whole) { Reserve = ReserveAsync }, KeyRights.Read | KeyRights.Write);
        var work = Task.Run(() => repair(call));
        try
        {
            while (!await work.EndsWithinAsync(ProgressInterval).ConfigureAwait(false))
            {
                if (query.IsTrue(QueryNames.Progress) && !_awaitsBody)
                {
                    await TryWriteAsync(call.Progress).ConfigureAwait(false);
                }
            }
        }
        finally
        {
            // The work must not outlive the request, whose memory and rights it uses.
            await _end.CancelAsync().ConfigureAwait(false);
            await ((Task)work).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        var outcome = await work.ConfigureAwait(false);
        await (_lines is null ? AnswerAsync(outcome) : TryWriteAsync(outcome)).ConfigureAwait(false);
    }

    /// <summary>The export that the request's body has.</summary>
    public async IAsyncEnumerable<ExportLine> BodyAsync(DataCall call)
    {
        _awaitsBody = true;
        await foreach (var line in ExportFile.ReadAsync(exchange.RequestBody, ReserveAsync, call.Cancellation)
            .ConfigureAwait(false))
        {
            yield return line;
        }

        _awaitsBody = false;
    }

    private DataCall Begin(DataStore store, KeyRights needed)
    {
        var timeout = query.Timeout ?? settings.Deadline;
        return _call = new(query, exchange.Caller, needed)
        {
            Store = new(store, timeout, _end.Token) { WaitsForSpace = false },
            Unchecked = new(whole, timeout, _end.Token),
            ReserveAsync = ReserveAsync,
        };
    }

    /// <summary>The reservation only grows, in steps, so that most calls of this return at once.</summary>
    private ValueTask ReserveAsync(long bytes) => bytes < _reserved
        ? default
        : exchange.Memory.ReserveBodyAsync(_reserved = UsualBytes + bytes);

    private async Task AnswerAsync<T>(T document) =>
        await exchange.ContentAsync(ContractJson.Line(document, TypeOf<T>()), "application/json").ConfigureAwait(false);

    private static JsonTypeInfo<T> TypeOf<T>() => (JsonTypeInfo<T>)ContractJson.Types.GetTypeInfo(typeof(T))!;

    private Task<bool> TryWriteAsync(RepairDocument line) =>
        TryWriteAsync(ContractJson.Line(line, TypeOf<RepairDocument>()));

    /// <returns>False if the client has gone.</returns>
    private async Task<bool> TryWriteAsync(ReadOnlyMemory<byte> text)
    {
        _lines ??= exchange.BeginStream(RepairRoutes.LinesType);
        return !exchange.IsHead && !(await _lines.WriteAsync(text, exchange.Gone).ConfigureAwait(false)).IsCompleted;
    }

    private async Task FailAsync(Problem problem)
    {
        if (_lines is null)
        {
            // A client that is still sending would see a broken connection instead of the reason.
            for (var isRead = !_awaitsBody || problem.Status is 401 or 403; !isRead;)
            {
                var rest = await exchange.RequestBody.ReadAsync(exchange.Gone).ConfigureAwait(false);
                exchange.RequestBody.AdvanceTo(rest.Buffer.End);
                isRead = rest.IsCompleted;
            }

            await exchange.ProblemAsync(problem).ConfigureAwait(false);
            return;
        }

        await TryWriteAsync(new RepairDocument { Problem = problem.ToDocument() }).ConfigureAwait(false);
        if (route.Method == "GET")
        {
            // An export lacks its last line then, and this makes a download fail too.
            exchange.Abort();
        }
    }

    /// <summary>The parameters of a repair are names and numbers, and never values.</summary>
    private byte[] Audited(string outcome)
    {
        var audited = _call?.Audited ?? [];
        foreach (var name in route.QueryNames.Where(name => name != QueryNames.Progress && query[name] is not null))
        {
            audited[name] ??= $"{query[name]}";
        }

        audited["outcome"] = outcome;
        return JsonSerializer.SerializeToUtf8Bytes(audited);
    }
}
