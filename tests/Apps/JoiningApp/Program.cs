// Saves with a context that joins a fenced transaction on MySQL, and makes no fenced call through EF Core.
using AspireElection.Fencing;
using AspireElection.JoiningApp;
using AspireElection.Testing;
using Microsoft.EntityFrameworkCore;
using MySqlConnector;

var term = new TestLeadership().Leadership.Term;
await using var connection = new MySqlConnection(args[0]);
var options = new DbContextOptionsBuilder<NoteContext>().UseMySql(connection, ServerVersion.AutoDetect(args[0]));
await using var db = new NoteContext(options.Options);
await db.Database.ExecuteSqlRawAsync("CREATE TABLE Notes (Id varchar(20) PRIMARY KEY)");
try
{
    await SaveAsync("abandoned", commits: false);
    await SaveAsync("committed", commits: true);
}
catch (InvalidOperationException exception)
{
    Console.WriteLine(exception.Message);
}

async Task SaveAsync(string note, bool commits)
{
    await using var fenced = await SqlFencedTransaction.BeginAsync(connection, term);
    await using var joined = await db.Database.UseTransactionAsync(fenced.Transaction);
    db.Notes.Add(new Note(note));
    await db.SaveChangesAsync();
    if (commits)
        await fenced.CommitAsync();
}
