using ShardedKv.Cli.Files;
using ShardedKv.Cli.Tests.Processes;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Verbs;

/// <summary>What <c>skv get -o</c> does to whatever is at the path. Every path lies in the test's own folder.</summary>
public sealed class OutputFileTests : IAsyncLifetime
{
    private readonly Skv _skv = new();
    private StoreInProcess _store = null!;

    public async Task InitializeAsync()
    {
        _store = await StoreInProcess.StartAsync(1);
        _store.Put("k", "new");
        _skv.Environment["SKV_ADDRESS"] = $"{_store.Address.Host}:{_store.Address.Port}";
    }

    public async Task DisposeAsync()
    {
        _skv.Dispose();
        await _store.DisposeAsync();
    }

    [SkippableTheory, InlineData("600"), InlineData("775")]
    public async Task A_file_keeps_its_mode(string mode) => Assert.Equal(
        (0, $"{mode}\nnew", ""),
        await _skv.BashAsync($"echo longer > f; chmod {mode} f; skv get k -o f && stat -c %a f && cat f"));

    [SkippableFact]
    public async Task A_new_file_gets_the_usual_mode_and_its_neighbours_are_left_alone() => Assert.Equal(
        (0, "640\nf\nf.unfinished\nnewmine", ""),
        await _skv.BashAsync(
            "printf mine > f.unfinished; umask 027; skv get k -o f && stat -c %a f && ls -A && cat f*"));

    [SkippableFact]
    public async Task A_file_keeps_its_owner()
    {
        Skip.If((await _skv.BashAsync("touch f; chown 4711:4712 f")).Code != 0, "only root can give a file away");

        Assert.Equal((0, "4711:4712\n", ""), await _skv.BashAsync("skv get k -o f && stat -c %u:%g f"));
    }

    [SkippableTheory]
    [InlineData("echo old > a/target; ln -s a/target link")]
    [InlineData("ln -s a/target link")]
    [InlineData("echo old > a/target; ln -s ../target a/b/next; ln -s a/b short; ln -s short/next link")]
    public async Task A_symbolic_link_stays_and_its_target_gets_the_value(string arrange) => Assert.Equal(
        (0, "new", ""),
        await _skv.BashAsync($"mkdir -p a/b; {arrange}; skv get k -o link && test -L link && cat a/target"));

    [SkippableFact]
    public async Task A_named_pipe_stays_and_its_reader_gets_the_value() => Assert.Equal(
        (0, "new", ""),
        await _skv.BashAsync("mkfifo pipe; timeout 20 cat pipe & skv get k -o pipe && test -p pipe && wait $!"));

    [SkippableFact]
    public async Task A_device_stays_a_device()
    {
        Skip.If((await _skv.BashAsync("mknod null c 1 3 && echo > null")).Code != 0, "devices cannot be made here");

        Assert.Equal((0, "", ""), await _skv.BashAsync("skv get k -o null && test -c null"));
    }

    [SkippableTheory]
    [InlineData("ln -s /proc/self/fd/1 out; { printf 'a '; skv get k -o out; printf ' z'; } > log; cat log", "a new z")]
    [InlineData("ln -s /proc/self/fd/7 out; printf 'a ' > log; skv get k -o out 7>> log; cat log", "a new")]
    [InlineData("skv get k -o >(cat)", "new")]
    public async Task A_descriptor_from_the_shell_is_written_to(string line, string written) =>
        Assert.Equal((0, written, ""), await _skv.BashAsync(line));

    [SkippableTheory, InlineData("mkdir out"), InlineData("ln -s out out"), InlineData("ln -s nowhere/file out")]
    public async Task A_path_that_cannot_be_written_is_an_error(string arrange)
    {
        var (code, output, error) = await _skv.BashAsync($"{arrange}; skv get k -o out; code=$?; ls -A; exit $code");

        Assert.Equal((11, "out\n"), (code, output));
        Assert.StartsWith("skv: The value cannot be written to 'out': ", error, StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task Half_a_value_is_never_in_the_file_and_never_readable_by_others()
    {
        await _skv.BashAsync("printf old > secret; chmod 600 secret; ln -s secret link");
        var meanwhile = "";

        await Assert.ThrowsAsync<TimeoutException>(() => OutputFile.WriteAsync(
            Path.Combine(_skv.Folder, "link"),
            async file =>
            {
                await file.WriteAsync("half"u8.ToArray());
                meanwhile = (await _skv.BashAsync("stat -c %a .skv-*; cat secret")).Output;
                throw new TimeoutException();
            },
            CancellationToken.None));

        Assert.Equal("600\nold", meanwhile);
        Assert.Equal("link\nsecret\nold", (await _skv.BashAsync("ls -A; cat secret")).Output);
    }
}
