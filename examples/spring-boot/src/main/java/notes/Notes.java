package notes;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Controller;
import org.springframework.ui.Model;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseBody;
import org.springframework.web.servlet.mvc.support.RedirectAttributes;
import org.springframework.web.servlet.support.ServletUriComponentsBuilder;

@SpringBootApplication
@Controller
public class Notes {
    private final JdbcClient database;

    Notes(JdbcClient database) {
        this.database = database;
    }

    public static void main(String[] arguments) {
        SpringApplication.run(Notes.class, arguments);
    }

    @GetMapping("/")
    String list(Model model) {
        model.addAttribute("notes", database.sql("SELECT text FROM notes ORDER BY id DESC").query(String.class).list());
        return "notes";
    }

    @PostMapping("/notes")
    String add(@RequestParam String text, RedirectAttributes next) {
        database.sql("INSERT INTO notes (text) VALUES (?)").param(text).update();
        next.addFlashAttribute("notice", "Saved.");
        // Spring builds this address from the forwarding headers, like that of a link in a mail.
        return "redirect:" + ServletUriComponentsBuilder.fromCurrentContextPath().path("/").toUriString();
    }

    @GetMapping("/health")
    @ResponseBody
    String health() {
        return "ok";
    }
}
