using System.Text;
using System.Threading.Channels;
using ShardedKv.Client.Http;
using ShardedKv.Client.Logins;

namespace ShardedKv.Client.Tests.Logins;

/// <summary>Each login waits until the test answers it. Nothing is sent over a network.</summary>
public sealed class PasswordLoginTests
{
    private static readonly Uri Node = new("http://127.0.0.1:1");

    private readonly ManualTime _time = new();
    private readonly PasswordLogin _login;
    private readonly Channel<TaskCompletionSource<NodeAnswer>> _asked =
        Channel.CreateUnbounded<TaskCompletionSource<NodeAnswer>>();

    public PasswordLoginTests() => _login = new PasswordLogin("alice", "open-sesame", SendAsync, _time);

    [Fact]
    public async Task The_old_session_is_used_while_it_is_renewed_but_not_just_before_it_expires()
    {
        await AnsweredAsync(Session("first"));
        _time.Add(TimeSpan.FromSeconds(60));

        var during = await GetAsync();
        var renewal = await NextLoginAsync();
        _time.Add(TimeSpan.FromSeconds(35));
        var late = GetAsync();
        renewal.SetResult(Session("second"));

        Assert.Equal(("first", "second"), (during.Token, (await late).Token));
    }

    [Fact]
    public async Task A_wrong_password_is_tried_again_only_after_a_pause_and_stays_a_refusal_when_it_is_slowed_down()
    {
        var wrong = NodeAnswer.NotLoggedIn("The password is wrong.");
        await AnsweredAsync(wrong);

        var atOnce = await GetAsync();
        _time.Add(PasswordLogin.LoginIntervalMin);
        var slowedDown = await AnsweredAsync(new NodeAnswer.Answered(429, default));
        _time.Add(PasswordLogin.LoginIntervalMin);
        var accepted = await AnsweredAsync(Session("first"));

        Assert.Equal((wrong, wrong, "first"), (atOnce.Failure, slowedDown.Failure, accepted.Token));
    }

    [Fact]
    public async Task A_caller_that_gives_up_does_not_cancel_the_login_of_the_others()
    {
        using var impatience = new CancellationTokenSource();
        var first = _login.GetAsync(Node, null, impatience.Token).AsTask();

        await impatience.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        Assert.Equal("first", (await AnsweredAsync(Session("first"))).Token);
    }

    [Fact]
    public async Task A_lost_login_means_that_the_request_was_not_sent() =>
        Assert.IsType<NodeAnswer.Unreachable>((await AnsweredAsync(new NodeAnswer.Lost("no answer"))).Failure);

    private static NodeAnswer.Answered Session(string token) =>
        new(200, Encoding.UTF8.GetBytes($$"""{"user":"alice","token":"{{token}}","expiresInMs":100000}"""));

    private Task<(string? Token, NodeAnswer? Failure)> GetAsync() =>
        _login.GetAsync(Node, null, CancellationToken.None).AsTask().WaitAsync(TimeSpan.FromSeconds(30));

    private Task<TaskCompletionSource<NodeAnswer>> NextLoginAsync() =>
        _asked.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(30));

    private async Task<(string? Token, NodeAnswer? Failure)> AnsweredAsync(NodeAnswer answer)
    {
        var getting = GetAsync();
        (await NextLoginAsync()).SetResult(answer);
        return await getting;
    }

    private Task<NodeAnswer> SendAsync(Uri node, NodeRequest request)
    {
        var answer = new TaskCompletionSource<NodeAnswer>();
        _asked.Writer.TryWrite(answer);
        return answer.Task;
    }
}
