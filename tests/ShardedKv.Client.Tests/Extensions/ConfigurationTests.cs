using Microsoft.Extensions.Configuration;
using ShardedKv.Client.Tests.Typed;
using ShardedKv.Core.Requests;
using ShardedKv.TestKit;

namespace ShardedKv.Client.Tests.Extensions;

public sealed class ConfigurationTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly KvTestRegion _store = new();
    private readonly ConfigurationManager _configuration = new();

    [Fact]
    public async Task Keys_become_settings_and_changes_are_reloaded()
    {
        await _store.PutAsync("config/Shop/Currency", "\ufeffEUR\r\n");
        await _store.PutAsync("config/Shop:Limit", 5);
        _configuration.AddShardedKv(_store);
        Assert.Equal(("EUR", "5"), (_configuration["shop:currency"], _configuration["Shop:Limit"]));

        await ReloadAfterAsync(() => _store.PutAsync("config/Shop/Currency", "CHF"));
        await ReloadAfterAsync(() => _store.DeleteAsync("config/Shop:Limit"));

        Assert.Equal(("CHF", null), (_configuration["Shop:Currency"], _configuration["Shop:Limit"]));
    }

    [Fact]
    public void A_required_store_that_does_not_answer_fails_the_start()
    {
        _store.AnswerNext(new Busy(TimeSpan.FromHours(1)));

        Assert.Throws<KvUnavailableException>(() => _configuration.AddShardedKv(_store));
    }

    [Fact]
    public async Task An_optional_store_is_read_when_it_answers_and_its_failure_is_reported()
    {
        await _store.PutAsync("config/a", "1");
        var down = new SpyingStore(_store) { Instead = _ => Task.FromResult<KvReply>(new Busy(TimeSpan.FromHours(1))) };
        var error = new TaskCompletionSource<Exception>(TaskCreationOptions.RunContinuationsAsynchronously);
        _configuration.AddShardedKv(down, optional: true, onError: failure => error.TrySetResult(failure));
        Assert.IsType<KvUnavailableException>(await error.Task.WaitAsync(Patience));
        Assert.Null(_configuration["a"]);

        await ReloadAfterAsync(() => Task.FromResult(down.Instead = _ => null));

        Assert.Equal("1", _configuration["a"]);
    }

    public void Dispose() => _configuration.Dispose();

    private async Task ReloadAfterAsync(Func<Task> change)
    {
        var reloaded = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var registration =
            ((IConfiguration)_configuration).GetReloadToken().RegisterChangeCallback(_ => reloaded.SetResult(), null);
        await change();
        await reloaded.Task.WaitAsync(Patience);
    }
}
